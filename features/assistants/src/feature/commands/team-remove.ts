// myelin team remove: shuts a colleague out of all your machines.

import type { DefineCommand } from '@myelin/command'
import { CliError, defineCommand, printable } from '@myelin/command'
import type { TeamColleague } from '../../machine-team.ts'
import type { AssistantsCommandHost } from '../client/command-host.ts'

const define: DefineCommand<AssistantsCommandHost> = defineCommand

export const teamRemove = define({
  name: 'team remove',
  summary: 'Shut a colleague out of all your machines.',
  details: [
    'Their sessions, leases, roles, shares and memberships end, and their unread letters are deleted. A machine of yours that is away follows when it next meets one that knows. A new invitation lets the colleague in again, without the further roles.',
  ],
  options: {},
  operands: {
    colleague: { describes: 'The name or fingerprint, as "myelin team list" shows it.' },
  },
  examples: ['myelin team remove ben'],
  run: async ({ host, operands, environment, output, signal }) => {
    const { connectTeam, requireHost } = await import('../client/host-team.ts')
    requireHost(host, environment)
    await using control = await connectTeam(host, environment)
    const { colleagues } = await control.call('team-list', {}, { signal })
    const { id, name, fingerprint } = findColleague(colleagues, operands.colleague)
    const decision = { call: 'decide', given: { id, isAllowed: false } }
    await control.call('assistant-call', decision, { signal })
    const { machines } = await control.call('team-list', {}, { signal })
    output.result({ id, name, fingerprint, machines }, () => [
      `removed ${name} (${fingerprint}) at this machine`,
      ...machines.map((one) =>
        one.isTold
          ? `removed at ${one.name}`
          : `not yet removed at ${one.name}, which follows when it meets a machine that knows`,
      ),
    ])
    return 0
  },
})

/** A colleague can choose the fingerprint of another as a name, so names come last. */
function findColleague(colleagues: readonly TeamColleague[], written: string): TeamColleague {
  const byKey = colleagues.find(({ id, fingerprint }) => written === fingerprint || written === id)
  const named = colleagues.filter(({ name }) => name === written)
  const [first, second] = byKey === undefined ? named : [byKey]
  if (first !== undefined && second === undefined) return first
  const shown = JSON.stringify(printable(written))
  const problem =
    first === undefined
      ? `no colleague is called ${shown}; see them with: myelin team list`
      : `several colleagues are called ${shown}; give one of: ${named.map((one) => one.fingerprint).join(', ')}`
  throw new CliError('CLI_INPUT', problem)
}
