// What the commands that share something have in common, and those that name the share of a peer.

import {
  type ItemOf,
  numberOption,
  type OptionSpecs,
  type Output,
  printable,
  printableReason,
  usageError,
} from '@myelin/command'
import { connectionsByDefault, listedMax, peersAtFullUse } from '../../limits.ts'
import { isShareName, roleText, type ShareKind } from '../../names.ts'
import type { OwnerEvent, ShareMethods, Stored } from '../methods.ts'
import type { Offered, PlanTerms, Remote, SharePlan } from '../share-plans.ts'
import { asCaller, keepRunning, type ShareAgent, type ShareContext } from './agent-calls.ts'
import { lostToLaterAgent, surroundingsFor } from './command-surroundings.ts'

interface SharingOptions {
  readonly to: readonly string[]
  readonly role: readonly string[]
  readonly description: string | undefined
  readonly connections: string | undefined
}

export const repeated = (value: string, describes: string) =>
  ({ kind: 'text', value, repeats: true, describes }) as const

export const peerOption = {
  kind: 'text',
  value: 'AGENT',
  repeats: true,
  describes: 'A peer that may use it. Without this and --role, nobody may.',
} as const

export const storeOption = {
  kind: 'flag',
  describes: 'Store it in the agent, so that it needs no command and is back after a restart.',
} as const

export const sharingOptions = (kind: ShareKind) =>
  ({
    role: {
      kind: 'text',
      value: 'ROLE',
      repeats: true,
      describes: 'All peers with this role may use it.',
    },
    description: { kind: 'text', value: 'TEXT', describes: 'What "myelin offers" shows them.' },
    connections: {
      kind: 'text',
      value: 'N',
      describes: `Connections of one peer at a time (default: ${connectionsByDefault[kind]}). All peers together get ${peersAtFullUse} times as many.`,
    },
    store: storeOption,
  }) as const satisfies OptionSpecs

export function offeredOf(name: string, options: SharingOptions): Offered {
  return {
    name: requireName(name),
    description: options.description || undefined,
    peers: options.to,
    roles: options.role,
    connectionsMax: numberOption('connections', options.connections, { min: 1, max: listedMax }),
  }
}

/** Reads `PEER/NAME`. */
export function remoteOf(written: string): Remote {
  const slash = written.lastIndexOf('/')
  if (slash < 1) throw usageError('name the share as PEER/NAME; "myelin offers PEER" lists them')
  return { peer: written.slice(0, slash), name: requireName(written.slice(slash + 1)) }
}

export function requireName(name: string): string {
  if (isShareName(name)) return name
  const rule =
    'up to 64 letters, digits, dots, dashes and underscores, with a letter or digit first'
  throw usageError(`"${printable(name)}" is no name for a share; use ${rule}`)
}

type Method = keyof PlanTerms
type Context = ShareContext & { readonly options: { readonly store: boolean } }

/** Shares until the command is stopped, and prints what happens. */
export async function keepSharing<Kind extends SharePlan['method']>(
  context: Context,
  method: Kind,
  terms: PlanTerms[Kind],
): Promise<0> {
  const { output } = context
  if (context.options.store)
    return await store(context, method, terms, (stored) => `for ${audienceOf(stored, terms)}`)
  let { peers } = terms
  await keepRunning(context, async (agent) => {
    const events = await follow(agent, method, { ...terms, peers }, context)
    for await (const event of events as AsyncIterable<OwnerEvent>) {
      if (event.event === 'stored') continue
      if (event.event === 'sharing') {
        // After a restart, a name could lead to another agent.
        peers = event.peers
        warn(output, event.warnings)
      }
      output.record(event, () =>
        printableReason(
          event.event === 'sharing'
            ? `sharing ${terms.name} with ${audienceOf(event, terms)}`
            : eventLine(event),
        ),
      )
    }
  })
  return 0
}

/** Starts a share or forward with the surroundings of this command. */
export function follow<Kind extends Method>(
  agent: ShareAgent,
  method: Kind,
  terms: PlanTerms[Kind],
  { signal }: Context,
): Promise<AsyncIterable<ItemOf<ShareMethods[Kind]['result']>>> {
  return agent.follow(method, { ...terms, ...surroundingsFor(method) } as never, signal)
}

/** Needs no running agent. `describe` says for whom it is. */
export async function store<Kind extends Method>(
  context: Context,
  method: Kind,
  terms: PlanTerms[Kind],
  describe: (stored: Stored) => string,
): Promise<0> {
  const { output, signal } = context
  await using agent = await openStore(context)
  const params = { ...terms, ...surroundingsFor(method), store: true }
  const events = await agent.follow(method, params as never, signal)
  const answer = (await events.next()).value as Stored
  const warnings = [...answer.warnings, ...(agent.isDaemon ? [] : lostToLaterAgent(method))]
  warn(output, warnings)
  printStored(output, { ...answer, warnings }, describe(answer))
  return 0
}

/** Connects to the running agent, or opens its home. */
export async function openStore({ host, options }: ShareContext): Promise<ShareAgent> {
  const starting = ['mesh', 'mesh-key', 'name', 'listen', 'peer'].find((name) =>
    [Object(options)[name]].flat().some(Boolean),
  )
  if (starting !== undefined)
    throw usageError(`--store starts no agent; give --${starting} to "myelin up" instead`)
  return await host.openAgent<ShareMethods>(asCaller(options))
}

export function printStored(output: Output, stored: Stored, audience: string): void {
  output.result(stored, () => [
    printableReason(`${stored.isReplaced ? 'replaced' : 'stored'} ${stored.share} ${audience}`),
    stored.isRunning
      ? 'it runs in the agent; "myelin service install" starts that with the machine'
      : 'it does not run yet; it starts with "myelin up" or the service of the agent',
  ])
}

export function warn(output: Output, warnings: readonly string[]): void {
  for (const warning of warnings) output.note(`warning: ${printableReason(warning)}`)
}

export function audienceOf(found: Pick<Offered, 'peers'>, { peers, roles }: Offered): string {
  const named = found.peers.map((id, at) => (id === peers[at] ? id : `${peers[at]} (${id})`))
  const all = [...named, ...roles.map(roleText)]
  return all.join(', ') || 'nobody; name peers or roles, see --help'
}

export function eventLine(event: Extract<OwnerEvent, { peer: string }>): string {
  const who = event.name || event.peer
  if (event.event === 'received') return `${who} has sent ${event.path}`
  return 'text' in event ? `${who}: ${event.text}` : `${who} has ${event.event}`
}
