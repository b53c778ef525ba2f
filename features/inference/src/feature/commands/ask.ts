// myelin model ask: prints the rows of a table with what the model of a peer predicts for them.

import {
  type AgentCalls,
  agentOptions,
  defineCommand,
  timeoutOf,
  timeoutOption,
} from '@myelin/command'
import {
  predictionOptions,
  printPredictions,
  readTableOptions,
} from '@myelin/learning/prediction-output'
import type { InferenceCaller } from '../../caller.ts'
import type { InferenceMethods } from '../control.ts'

export const modelAsk = defineCommand({
  name: 'model ask',
  summary: 'Print the predictions of the model of a peer, which never sees the rows.',
  details: [
    'The output is that of "myelin learn predict". The peer runs "myelin model serve FILE --encrypted", and learns about how many rows you have. Nothing proves that its answers are right. Do not show it the predictions.',
    'The timeout limits each request, with its repeats while the peer is busy or away. It needs "myelin install inference".',
  ],
  options: {
    anonymously: {
      kind: 'flag',
      describes: 'Ask over an onion route, with a credential instead of a name.',
    },
    ...predictionOptions,
    ...timeoutOption,
    ...agentOptions,
  },
  operands: {
    peer: { describes: 'Agent id, name or address with /p2p/.' },
    rows: { describes: 'A CSV, TSV, Excel or Parquet file.' },
  },
  examples: [
    'myelin model ask bob rows.csv',
    'myelin model ask bob rows.csv --probabilities --json',
  ],
  run: async ({ operands, options, host, output, signal }) => {
    const timeoutMs = timeoutOf(options)
    const { openTable } = await import('@myelin/learning/tables')
    const { openEncrypted } = await import('../../client.ts')
    const table = await openTable(operands.rows, readTableOptions(options))
    // An agent that joined the mesh for this one call would give itself away.
    await using control =
      await host[options.anonymously ? 'openDaemon' : 'openAgent']<InferenceMethods>(options)
    const method = options.anonymously ? 'inference-call-anonymously' : 'inference-call'
    await using model = await openEncrypted(callerThrough(control, method, operands.peer), {
      timeoutMs,
      signal,
    })
    const { schema } = model.description
    await printPredictions({ schema, table, options, output }, (how) => model.predict(table, how))
    return 0
  },
})

function callerThrough(
  control: AgentCalls<InferenceMethods>,
  method: 'inference-call' | 'inference-call-anonymously',
  to: string,
): InferenceCaller {
  return async (request, { signal, ...limits }) => {
    const params = { to, ...limits, payload: Buffer.from(request).toString('base64url') }
    const { payload } = await control.call(method, params, signal)
    return Buffer.from(payload, 'base64url')
  }
}
