// myelin grants list: shows a list of grants as the cluster has agreed on it.

import { agentOptions, alignColumns, defineCommand } from '@myelin/command'
import type { ControlMethods } from '@myelin/node'
import { capabilityWords } from '../../authority/authority-arguments.ts'

export const grantsList = defineCommand({
  name: 'grants list',
  summary: 'Show the owner of a list of grants, and what each agent may do.',
  options: agentOptions,
  operands: { name: { describes: 'Name of the list of grants.' } },
  examples: ['myelin grants list lab'],
  run: async ({ operands: { name }, options, host, output, signal }) => {
    await using control = await host.openAgent<ControlMethods>(options)
    const list = await control.call('cluster-grants', { name }, signal)
    output.result({ name, ...list }, () => [
      `owner: ${list.owner}`,
      ...alignColumns(list.grants.map((one) => [one.agent, capabilityWords(one.capabilities)])),
    ])
    return 0
  },
})
