// myelin team list: you, your machines and your colleagues.

import type { DefineCommand } from '@myelin/command'
import { defineCommand } from '@myelin/command'
import { shortIdOf, type TeamMachine } from '../../machine-team.ts'
import type { AssistantsCommandHost } from '../client/command-host.ts'

const define: DefineCommand<AssistantsCommandHost> = defineCommand

const standings = {
  accepted: 'accepted',
  refused: 'removed',
  doubted: 'not accepted since the restore',
}

export const teamList = define({
  name: 'team list',
  summary: 'Show your fingerprint, your machines and your colleagues.',
  details: ['Colleagues join with "myelin connect --invite" and "myelin connect --join".'],
  options: {},
  examples: ['myelin team list'],
  run: async ({ host, environment, output, signal }) => {
    const { connectTeam, requireHost } = await import('../client/host-team.ts')
    requireHost(host, environment)
    await using control = await connectTeam(host, environment)
    const team = await control.call('team-list', {}, { signal })
    const { own, machines, colleagues, invitations } = team
    const open = invitations.filter(({ usedBy }) => usedBy === undefined)
    output.result(team, () => [
      ...output.table([
        ['NAME', 'FINGERPRINT', 'STATE', 'MACHINES'],
        [own.name, own.fingerprint, 'you', ['this one', ...machines.map(shown)].join(', ')],
        ...colleagues.map((one) => [
          one.name,
          one.fingerprint,
          standings[one.standing],
          one.standing === 'accepted' ? one.machines.map(shown).join(', ') : '',
        ]),
      ]),
      ...(open.length === 0 ? [] : [`unused invitations of this machine: ${open.length}`]),
      ...open.map(
        ({ id, expiresMs }) =>
          `  ${shortIdOf(id)}, valid until ${new Date(expiresMs).toISOString()}`,
      ),
    ])
    return 0
  },
})

function shown({ name, isConnected }: TeamMachine): string {
  return isConnected ? name : `${name} (away)`
}
