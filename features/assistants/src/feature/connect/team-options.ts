// The options of "myelin connect" that lead to other machines and to colleagues.

import type { OptionSpecs } from '@myelin/command'

const address = (describes: string) =>
  ({ kind: 'text', value: 'ADDR', repeats: true, describes }) as const

export const teamOptions = {
  invite: { kind: 'flag', describes: 'Print an invitation for one colleague.' },
  join: {
    kind: 'text',
    value: 'TOKEN',
    describes: "Use a colleague's invitation; - reads it from the standard input.",
  },
  name: {
    kind: 'text',
    value: 'NAME',
    describes: 'Your name, as others see it on all your machines (default: your user name).',
  },
  lifetime: {
    kind: 'text',
    value: 'TIME',
    describes: 'How long the invitation is valid: 30m, 12h, 7d (default 1d).',
  },
  listen: address('Port, or IP address and port, to listen on (default: a port that stays).'),
  announce: address('Further address at which others reach this machine, as HOST:PORT.'),
  peer: address('Another machine of yours to call, as HOST:PORT/p2p/AGENT.'),
  relay: address(
    'Agent that keeps letters while this machine is off; "self" makes this machine such an agent.',
  ),
} as const satisfies OptionSpecs

export const teamDetails = [
  'A colleague joins with --join and the invitation that --invite prints. You then accept each other on all your machines. Compare the fingerprints that both sides print.',
  '--listen, --announce, --peer and --relay are stored for later starts. Each replaces its earlier addresses, and "none" removes them. Like --invite and --join, they let the agent listen on the network.',
]

export interface TeamChoices {
  readonly invite: boolean
  readonly join: string | undefined
  readonly name: string | undefined
  readonly lifetime: string | undefined
  readonly listen: readonly string[]
  readonly announce: readonly string[]
  readonly peer: readonly string[]
  readonly relay: readonly string[]
}

/** The names of those that were given. */
export function givenTeamOptions(options: TeamChoices): (keyof TeamChoices)[] {
  const names = Object.keys(teamOptions) as (keyof TeamChoices)[]
  return names.filter((name) => {
    const value = options[name]
    return Array.isArray(value) ? value.length > 0 : value !== undefined && value !== false
  })
}
