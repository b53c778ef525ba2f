// The interfaces of a bounded view.

import type { AgentId } from '@myelin/identity'
import type { MembershipParts } from '../membership/ports.ts'
import type { Presence } from '../membership/presence.ts'

/** What a bounded membership needs from the agent. */
export interface BoundedParts extends Omit<MembershipParts, 'send'> {
  /** Sends a message, which may be lost. Opens a session if there is none. */
  send(to: AgentId, message: Uint8Array): void
  /** Gets the addresses of a member that is about to be called. */
  learn(presence: Presence): void
  /**
   * Whether this agent answers the lookups of others. With `auto` it does, until a member sees it
   * behind a NAT.
   */
  mode(): 'auto' | 'server' | 'client'
  /** Whether the member has called from an address that is not among those of its presence. */
  isTranslated(presence: Presence): boolean
  /** Returns the members with which this agent exchanges the messages of topics. They are probed too. */
  topicPeers(): Iterable<AgentId>
  /** Called when a member has become a neighbour. */
  neighboured?(agent: AgentId): void
  /** Called when a member has failed or left, also one that was only heard of. */
  ended?(agent: AgentId): void
  /** Called when a lookup has ended, which may have found subscribers. */
  searched?(): void
}
