// myelin claim start: starts a register of claims.

import { resolve } from 'node:path'
import { agentOptions, defineCommand } from '@myelin/command'
import type { ClaimMethods } from '../protocol.ts'

export const claimStart = defineCommand({
  name: 'claim start',
  summary: 'Start a register in which agents take names and spend from budgets.',
  details: [
    'Run it at each of the members, with the names of all others. The members have to trust each other. To change them, see "myelin claim end".',
    'Four members need three of them to decide, and tolerate one Byzantine (faulty or malicious) member. Three members need two.',
    'All of them need the same options.',
  ],
  options: {
    ...agentOptions,
    'post-quantum': {
      kind: 'flag',
      describes: 'Sign in a way that quantum computers cannot forge (up to 16 members).',
    },
    after: {
      kind: 'text',
      value: 'FILE',
      repeats: true,
      describes: 'Take over names and budgets from this handover of "claim end".',
    },
    name: {
      kind: 'text',
      value: 'NAME',
      describes: 'Tells an empty register from an earlier one with the same members.',
    },
  },
  operands: { member: { describes: 'Id or name of another member.', repeats: true } },
  examples: ['myelin claim start bob carol dave'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<ClaimMethods>(options)
    const isPostQuantum = options['post-quantum']
    const { name } = options
    const after = options.after.map((file) => resolve(file))
    const params = {
      members: [...operands.member],
      isPostQuantum,
      ...(name !== undefined && { name }),
      ...(after.length > 0 && { after }),
    }
    const { members } = await control.call('claim-start', params, signal)
    output.result({ members }, () => [
      `${members.length} members; see them with: myelin claim list`,
    ])
    return 0
  },
})
