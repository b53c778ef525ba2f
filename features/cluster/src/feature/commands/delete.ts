// myelin cluster delete: deletes a value.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import type { ClusterMethods } from '../protocol.ts'
import { conditionOf, requireDone, revisionOption } from './revision-option.ts'

export const clusterDelete = defineCommand({
  name: 'cluster delete',
  summary: 'Delete a value of the cluster.',
  details: ['It is no error if there is none.'],
  options: { ...revisionOption, ...agentOptions },
  operands: { key: { describes: 'Name of the value.' } },
  examples: ['myelin cluster delete learning-rate', 'myelin cluster delete learning-rate --if 7'],
  run: async ({ operands: { key }, options, host, output, signal }) => {
    const condition = conditionOf(options)
    await using control = await host.openAgent<ClusterMethods>(options)
    const wasThere = (await control.call('cluster-get', { key }, signal)).value !== undefined
    const deleted = await control.call('cluster-delete', { key, ...condition }, signal)
    requireDone(key, deleted)
    output.result({ key, ...deleted, wasThere }, () => [
      `${wasThere ? 'deleted' : 'the cluster has no value called'} ${printable(key)}`,
    ])
    return 0
  },
})
