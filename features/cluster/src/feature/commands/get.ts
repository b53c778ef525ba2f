// myelin cluster get: reads a value.

import {
  agentOptions,
  CliError,
  defineCommand,
  printKeys,
  printStored,
  rawOption,
  showValue,
} from '@myelin/command'
import type { ClusterMethods } from '../protocol.ts'
import { valueBytes } from '../value-bytes.ts'

export const clusterGet = defineCommand({
  name: 'cluster get',
  summary: 'Read a value of the cluster, or list the keys.',
  options: { ...rawOption, ...agentOptions },
  operands: { key: { describes: 'Name of the value.', optional: true } },
  examples: ['myelin cluster get learning-rate', 'myelin cluster get logo --raw > logo.png'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<ClusterMethods>(options)
    const { key } = operands
    if (key === undefined) {
      printKeys(output, await control.call('cluster-list', {}, signal))
      return 0
    }
    const found = await control.call('cluster-get', { key }, signal)
    if (found.value === undefined)
      throw new CliError('CLI_INPUT', `the cluster has no value called ${key}`)
    const value = valueBytes(found.value)
    const document = { key, revision: found.revision, ...showValue(value) }
    printStored(output, { document, value, isRaw: options.raw })
    return 0
  },
})
