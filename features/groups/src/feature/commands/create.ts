// myelin group create: creates a group.

import { agentOptions, defineCommand, numberOption, printable } from '@myelin/command'
import type { GroupMethods } from '../protocol.ts'

export const groupCreate = defineCommand({
  name: 'group create',
  summary: 'Create an end-to-end encrypted group with this agent in it.',
  options: {
    suite: {
      kind: 'text',
      value: 'N',
      values: ['83', '1', '3'],
      describes: 'Cipher suite: 83 (post-quantum, default), 1 or 3 (RFC 9420).',
    },
    ...agentOptions,
  },
  operands: { name: { describes: 'Name of the group.' } },
  examples: ['myelin group create night-shift'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<GroupMethods>(options)
    const suite = numberOption('suite', options.suite, { min: 1, max: 0xffff })
    const params = { name: operands.name, ...(suite !== undefined && { suite }) }
    const { id, name, suite: used } = await control.call('group-create', params, signal)
    output.result({ id, name, suite: used }, () => [
      `created ${printable(name)}; invite others with: myelin group invite ${printable(name)} AGENT`,
    ])
    return 0
  },
})
