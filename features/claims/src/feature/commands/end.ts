// myelin claim end: ends a register at this member, and hands it over.

import { agentOptions, defineCommand } from '@myelin/command'
import type { ClaimMethods } from '../protocol.ts'

export const claimEnd = defineCommand({
  name: 'claim end',
  summary: 'End the register here, and hand it over to a successor with other members.',
  details: [
    'The agent never votes in the register again, and writes a signed handover. Neither can be undone.',
    'Run it at a quorum of the members, with the same list at each. Then give all those files to "myelin claim start --after" at each new member.',
    'To leave without a successor, run "myelin end claims".',
  ],
  options: { ...agentOptions },
  operands: {
    member: {
      describes: 'Each member of the successor, this agent too if it stays.',
      repeats: true,
    },
  },
  examples: ['myelin claim end alice bob carol eve'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<ClaimMethods>(options)
    const ended = await control.call('claim-end', { successors: [...operands.member] }, signal)
    output.result(ended, () => [
      `the handover is in ${ended.file}`,
      `each new member needs those of the same ${ended.needed} members: myelin claim start MEMBER... --after FILE...`,
    ])
    return 0
  },
})
