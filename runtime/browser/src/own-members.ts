// The innermost layer of a page's members: those of a fabric in this page. Contracts come on top of it.

import type { Agent, CloseOptions, Fabric, Messaging } from '@myelin/fabric'
import type { Verdict } from '@myelin/guard'
import type { AgentId, TrustStore } from '@myelin/identity'
import type { PeerAuthorizer } from './admission.ts'
import type { Home } from './home/home.ts'
import { type JoinOptions, join } from './joining.ts'
import type { KeptPeers } from './kept-peers.ts'
import { type Login, type VisitingParts, visit } from './visiting.ts'

type Connecting = 'stream' | 'connect' | 'disconnect' | 'peers' | 'sessions' | 'stats'

/** Its functions need no `this`. */
export interface PageMembers
  extends Pick<Agent, 'id' | 'name' | 'types' | 'closeSignal' | keyof Messaging | Connecting> {
  readonly trust: TrustStore
  join(token: string, options?: JoinOptions): Promise<AgentId>
  visit(login: Login): Promise<AgentId>
  close(options: CloseOptions): Promise<void>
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

export interface OwnMembersParts extends VisitingParts {
  readonly kept: KeptPeers
  /** Ends the fabric and everything below it. */
  close(options: CloseOptions): Promise<void>
}

export function ownMembers(parts: OwnMembersParts): PageMembers {
  const { fabric, trust, kept } = parts
  const { id, name, types, closeSignal, sessions, drain } = fabric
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
    join: async (token, options) => kept.keep(await join(parts, token, options)),
    visit: async (login) => kept.keep(await visit(parts, login, drain.signal)),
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
