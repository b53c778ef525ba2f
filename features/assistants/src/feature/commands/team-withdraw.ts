// myelin team withdraw: makes an unused invitation invalid.

import { type DefineCommand, defineCommand } from '@myelin/command'
import type { AssistantsCommandHost } from '../client/command-host.ts'

const define: DefineCommand<AssistantsCommandHost> = defineCommand

export const teamWithdraw = define({
  name: 'team withdraw',
  summary: 'Make an unused invitation invalid.',
  details: ['Run it at the machine that has made the invitation.'],
  options: {},
  operands: { id: { describes: 'The id of the invitation, as "myelin team list" shows it.' } },
  examples: ['myelin team withdraw 5f0c1e7a9b3d2468'],
  run: async ({ host, operands: { id }, environment, output, signal }) => {
    const { connectTeam, requireHost } = await import('../client/host-team.ts')
    requireHost(host, environment)
    await using control = await connectTeam(host, environment)
    await control.call('team-withdraw', { id }, { signal })
    output.result({ isWithdrawn: true }, () => ['the invitation is withdrawn'])
    return 0
  },
})
