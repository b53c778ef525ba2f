// myelin invite: creates a join token for one new agent.

import { agentOptions, CliError, defineCommand, durationOption } from '@myelin/command'
import { openAgentControl } from '../agent/agent-control.ts'
import { type AgentSettings, loadAgentSettings, upCommand } from '../agent/agent-home.ts'
import { listOrWithdraw, openTokenOptions } from '../open-tokens.ts'

const lifetimeMsMax = 30 * 86_400_000

export const invite = defineCommand({
  name: 'invite',
  summary: 'Create a join token that lets one new agent in.',
  details: [
    'The token on the standard output is a secret, so send it over a channel that you trust. It lets in one agent, and is valid for a day unless you set --lifetime.',
    'A peer may send messages, streams and mail, and submit jobs of its own. Only a member may do everything.',
    'With --swarm, the new agent and all others that were invited with --swarm also meet each other. Without it, the new agent meets only this one.',
    'The token holds the addresses of this agent. If the agent is not running, give --address, or set listen to a fixed address and port.',
  ],
  options: {
    role: {
      kind: 'text',
      short: 'r',
      value: 'ROLE',
      repeats: true,
      describes:
        'Role of the new agent: peer (default), worker, approver, subscriber, member or another.',
    },
    address: {
      kind: 'text',
      short: 'a',
      value: 'ADDR',
      repeats: true,
      describes: 'Address at which the new agent reaches this one (default: where it listens).',
    },
    swarm: {
      kind: 'flag',
      describes: 'Also introduce it to the others that were invited with --swarm.',
    },
    lifetime: {
      kind: 'text',
      value: 'TIME',
      describes: 'How long the token is valid: 30m, 12h, 7d (default 1d).',
    },
    ...openTokenOptions,
    ...agentOptions,
  },
  examples: [
    'myelin invite --swarm',
    'myelin invite --role worker --address /dns/example.org/tcp/4001 --lifetime 1h',
    'myelin invite --withdraw 5f0c1e7a9b3d2468',
  ],
  run: async ({ options, environment, output, signal }) => {
    const lifetimeMs = durationOption('lifetime', options.lifetime, lifetimeMsMax)
    const settings = await loadAgentSettings({ options, environment })
    await using control = await openAgentControl(settings)
    if (options.list || options.withdraw !== undefined) {
      const book = {
        list: async () => (await control.call('invite-list', {}, signal)).invitations,
        withdraw: async (invitation: string) =>
          (await control.call('invite-withdraw', { invitation }, signal)).isWithdrawn,
        describe: ({ roles }: { roles: readonly string[] }) => roles.join(', '),
        removal: 'myelin trust remove AGENT',
      }
      return await listOrWithdraw(options, book, output)
    }
    const given = options.address.length > 0 ? [...options.address] : undefined
    const addresses = given ?? (control.isDaemon ? undefined : await fixedAddresses(settings))
    const params = {
      ...(options.role.length > 0 && { roles: [...options.role] }),
      ...(addresses && { addresses }),
      ...(lifetimeMs && { lifetimeMs }),
      ...(options.swarm && { isSwarm: true }),
    }
    const invitation = await control.call('invite', params, signal)
    const { token, roles, addresses: contained, isLocal, expiresMs } = invitation
    const expires = new Date(expiresMs).toISOString()
    const id = (await import('@myelin/identity')).JoinTokenBook.idOf(token)
    output.result({ token, id, roles, addresses: contained, isLocal, expires }, () => [token])
    if (!output.isJson) {
      output.note(
        `valid for one agent, as ${roles.join(', ')}, until ${expires}; it will connect to:`,
      )
      for (const address of contained) output.note(`  ${address}`)
      if (isLocal) {
        output.note(
          'Only agents on this machine can use it. For others, add --address, or let this agent listen on its network:',
        )
        output.note(`  ${upCommand(settings)} --listen /ip4/0.0.0.0/tcp/4001`)
      }
      output.note(`To take it back, use --withdraw ${id}.`)
      output.note('On the other machine, run "myelin join -" and paste the token.')
    }
    return 0
  },
})

/** The addresses at which the agent will listen, as far as they are known before it starts. */
async function fixedAddresses(settings: AgentSettings): Promise<string[]> {
  const { configuration } = settings
  const { lacksSiteCode } = await import('@myelin/transport/site-address')
  // The address of an agent behind a web site gets its code when it listens.
  const isFixed = (address: string) =>
    !/\/tcp\/0$|^\/ip4\/0\.0\.0\.0\/|^\/ip6\/::\//.test(address) && !lacksSiteCode(address)
  const addresses = [...configuration.announce, ...configuration.listen].filter(isFixed)
  if (addresses.length > 0) return addresses
  const mend = `start it with "${upCommand(settings)}", or give its address with --address`
  throw new CliError(
    'CLI_INPUT',
    `the agent is not running, and the setting listen has no fixed address; ${mend}`,
  )
}
