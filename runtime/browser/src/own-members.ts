// The innermost layer of a page's members: those of a fabric in this page. Contracts come on top of it.

import type { Agent, CloseOptions, Messaging } from '@myelin/fabric'
import type { AgentId, TrustStore } from '@myelin/identity'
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
