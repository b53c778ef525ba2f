// myelin cluster put: stores a value.

import { packetPayloadBytesMax } from '@myelin/base'
import { agentOptions, defineCommand, textOrInput } from '@myelin/command'
import type { ClusterMethods } from '../protocol.ts'
import { conditionOf, requireDone, revisionOption } from './revision-option.ts'

export const clusterPut = defineCommand({
  name: 'cluster put',
  summary: 'Store a value in the cluster, or delete one.',
  details: ['Without a value, the key is deleted.'],
  options: { ...revisionOption, ...agentOptions },
  operands: {
    key: { describes: 'Name of the value.' },
    value: {
      describes: 'Text to store, or "-" for the bytes of the standard input.',
      optional: true,
    },
  },
  examples: [
    'myelin cluster put learning-rate 0.1',
    'myelin cluster put learning-rate 0.2 --if 7',
    'myelin cluster put logo - < logo.png',
  ],
  run: async (context) => {
    const { operands, options, host, output } = context
    const { key, value } = operands
    const condition = conditionOf(options)
    // Until `signal` is read, Ctrl-C ends the wait for the input.
    const bytes = value === undefined ? undefined : await textOrInput(value, packetPayloadBytesMax)
    await using control = await host.openAgent<ClusterMethods>(options)
    const params = { key, ...condition }
    const stored = await (bytes === undefined
      ? control.call('cluster-delete', params, context.signal)
      : control.call('cluster-put', { ...params, value: bytes }, context.signal))
    requireDone(key, stored)
    output.result(stored, () => [`revision ${stored.revision}`])
    return 0
  },
})
