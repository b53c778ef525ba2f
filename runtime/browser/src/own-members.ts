// The innermost layer of a page's members: those of a fabric in this page. Contracts come on top of it.

import { KeyedMutex } from '@myelin/base'
import type { Agent, CloseOptions, Fabric, Messaging } from '@myelin/fabric'
import type { Verdict } from '@myelin/guard'
import type { AgentId, TrustStore } from '@myelin/identity'
import type { PeerAuthorizer } from './admission.ts'
import type { Home } from './home/home.ts'
import { type JoinOptions, join } from './joining.ts'
import type { KeptPeers } from './kept-peers.ts'
import { type Login, type VisitingParts, visit } from './visiting.ts'

type Connecting = 'stream' | 'connect' | 'disconnect' | 'peers' | 'sessions' | 'stats'

/** The agents that may connect, and their roles. */
export type PageTrust = Pick<
  TrustStore,
  'size' | 'get' | 'list' | 'add' | 'remove' | 'lapse' | 'watch'
>

/** Its functions need no `this`. */
export interface PageMembers
  extends Pick<Agent, 'id' | 'name' | 'types' | 'closeSignal' | keyof Messaging | Connecting> {
  readonly trust: PageTrust
  join(token: string, options?: JoinOptions): Promise<AgentId>
  visit(login: Login): Promise<AgentId>
  close(options: CloseOptions): Promise<void>
}

export interface OwnMembers extends PageMembers {
  /** The visit is renewed until the signal aborts, or the agent closes. */
  visit(login: Login, until?: AbortSignal): Promise<AgentId>
}

/** What a feature needs beside the members. Its functions need no `this`. */
export interface PageServices {
  readonly publicKey: Uint8Array
  sign(message: Uint8Array): Promise<Uint8Array>
  /** The agent that `to` names, or else all that the page has joined or visits. */
  peersNamed(to: string | undefined): Promise<readonly AgentId[]>
  /** Whether the rules of this agent let a peer receive a type about a resource. */
  hears(peer: AgentId, type: string, resource: string): Promise<Verdict | undefined>
}

interface OwnServicesParts {
  readonly fabric: Fabric
  readonly home: Home
  readonly kept: KeptPeers
  readonly judge: PeerAuthorizer
}

export interface OwnMembersParts extends Omit<VisitingParts, 'logins'> {
  readonly kept: KeptPeers
  /** Ends the fabric and everything below it. */
  close(options: CloseOptions): Promise<void>
}

export function ownMembers(parts: OwnMembersParts): OwnMembers {
  const { fabric, trust, kept } = parts
  const { id, name, types, closeSignal, sessions, drain } = fabric
  const visiting: VisitingParts = { ...parts, logins: new Map() }
  // Tabs that load together join with one token.
  const joins = new KeyedMutex<string>({ startsSynchronously: true })
  return {
    ...fabric.messaging(),
    id,
    name,
    types,
    closeSignal,
    sessions,
    trust,
    connect: fabric.connect.bind(fabric),
    disconnect: fabric.disconnect.bind(fabric),
    peers: fabric.peers.bind(fabric),
    stats: fabric.stats.bind(fabric),
    join: (token, options) =>
      joins.run(token, async () => kept.keep(await join(parts, token, options))),
    visit: async (login, until) => {
      const closing = until ? AbortSignal.any([until, drain.signal]) : drain.signal
      return kept.keep(await visit(visiting, login, closing))
    },
    close: (options) => drain.run(options.drainMs).then(() => parts.close(options)),
  }
}

export function ownServices({ fabric, home, kept, judge }: OwnServicesParts): PageServices {
  return {
    publicKey: home.keys.publicKey,
    sign: async (message) => await home.keys.sign(message),
    peersNamed: async (to) => (to === undefined ? kept.list() : [fabric.targets.other(to)]),
    hears: async (peer, type, resource) => judge.gateOf(peer)?.hears(type, resource),
  }
}
