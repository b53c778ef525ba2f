// myelin cluster watch: prints changes of the values as they take effect.

import { base64urlDecode, emptyBytes } from '@myelin/base'
import {
  agentOptions,
  defineCommand,
  numberOption,
  payloadLine,
  showValue,
  storedLine,
} from '@myelin/command'
import type { ClusterMethods } from '../protocol.ts'

/** How long one call to the agent waits for a change. */
const turnMs = 30_000

export const clusterWatch = defineCommand({
  name: 'cluster watch',
  summary: 'Print the changes of the values as they arrive.',
  details: [
    'With --json, each change has a cursor. If changes behind a cursor are gone, a reset and all values take their place.',
  ],
  options: {
    prefix: { kind: 'text', value: 'PREFIX', describes: 'Only keys below this prefix.' },
    after: {
      kind: 'text',
      value: 'CURSOR',
      describes: 'Go on behind this change; with "", begin with all values.',
    },
    count: { kind: 'text', value: 'N', describes: 'Stop after this many changes.' },
    ...agentOptions,
  },
  operands: {},
  examples: ['myelin cluster watch', 'myelin cluster watch --prefix config/ --after "" --json'],
  run: async ({ options, host, output, signal }) => {
    const count = numberOption('count', options.count, { min: 1, max: Number.MAX_SAFE_INTEGER })
    await using control = await host.openDaemon<ClusterMethods>(options)
    const { prefix, after } = options
    let from: object = {
      ...(prefix && { prefix }),
      ...(after ? { after } : { isReset: after === '' }),
    }
    for (let left = count ?? Number.POSITIVE_INFINITY; left > 0 && !signal.aborted; ) {
      const page = await control.call('cluster-changes', { ...from, timeoutMs: turnMs }, signal)
      from = { isNext: true }
      for (const { value, ...change } of page.changes.slice(0, left)) {
        left -= 1
        const bytes = value === undefined ? undefined : (base64urlDecode(value) ?? emptyBytes)
        const shown = bytes && showValue(bytes)
        const text = shown === undefined ? change.kind : payloadLine(shown)
        output.record({ ...change, ...shown }, () => storedLine(output, `${change.key}: ${text}`))
      }
    }
    return 0
  },
})
