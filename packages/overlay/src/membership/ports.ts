// The interfaces of membership.

import type { Clock, Random } from '@myelin/base'
import type { AgentId, EnvelopeSigner } from '@myelin/identity'
import type { MemberState } from '../member-state.ts'
import type { Position } from '../position.ts'
import type { ClaimBook } from './claims.ts'
import type { Presence, PresenceFields } from './presence.ts'

/** A member of the mesh. */
export interface Member {
  readonly agent: AgentId
  readonly name: string
  readonly state: MemberState
  /** Multiaddrs without `/p2p/`; empty if the agent cannot be called. */
  readonly addresses: readonly string[]
  /** The tags of the topics to which it subscribes. */
  readonly topics: readonly string[]
  /** Its position, as it has announced it. */
  readonly position: Position | undefined
  /** The sequence number of its newest peer record. */
  readonly recordSequence: number
  /** The version of its presence, which only the agent itself can raise. */
  readonly incarnation: number
  /** Since when it is in this state for this agent, as Unix time in ms. */
  readonly sinceMs: number
  /** The latest round trip in ms, if it is a neighbour. */
  readonly roundTripMs: number | undefined
}

/**
 * `joined` is also used for a member that is back after it had failed or left, and `updated` after
 * a refuted suspicion.
 */
export type MembershipEventKind = 'joined' | 'updated' | 'suspected' | 'failed' | 'left'

/** A change of a member. */
export interface MembershipEvent {
  readonly kind: MembershipEventKind
  readonly member: Member
}

/** Settings of membership. */
export interface MembershipOptions {
  /** The interval in which one neighbour is probed, in ms. */
  readonly probeMs?: number
  /** After this time without an answer, other members are asked to probe too, in ms. */
  readonly probeTimeoutMs?: number
  /** How many of them are asked. */
  readonly helpers?: number
  /**
   * How long a suspect has to refute: this factor times log10 of the number of members, in probe
   * intervals. The time is six times as long while there is only one accuser.
   */
  readonly suspicionFactor?: number
  /** How often news is sent, in ms, and to how many neighbours. */
  readonly newsMs?: number
  readonly newsListeners?: number
  /** How often each claim is sent, as a factor for log10 of the number of members. */
  readonly newsFactor?: number
  /**
   * How often everything is compared with a neighbour and a failed member is tried again, in ms.
   */
  readonly exchangeMs?: number
  readonly membersMax?: number
}

/** What membership needs from the agent. */
export interface MembershipParts {
  readonly agent: AgentId
  readonly signer: EnvelopeSigner
  readonly clock: Clock
  readonly random: Random
  readonly options?: MembershipOptions | undefined
  /** Sends a message, which may be lost. Opens a session if there is none. */
  send(to: AgentId, message: Uint8Array): void
  tell(event: MembershipEvent): void
  /** Returns the information about this agent. Called for each presence. */
  describe(): PresenceFields
  /** Whether an agent may be a member. By default every agent that a member names may. */
  admits?(presence: Presence): boolean
  /** Whether this agent may open a session with a member that has an address. By default it may. */
  canCall?(presence: Presence): boolean
  /** Counts the bytes that move to or from a member on a slow link. During a transfer, it does not count as failed. */
  progress?(agent: AgentId): number
  /** Shares verified claims between several instances in one process. */
  readonly book?: ClaimBook | undefined
}

/** The default settings. */
export const membershipDefaults = {
  probeMs: 1000,
  probeTimeoutMs: 500,
  helpers: 3,
  suspicionFactor: 4,
  newsMs: 200,
  newsListeners: 3,
  newsFactor: 4,
  exchangeMs: 30_000,
  membersMax: 16_384,
} as const satisfies Required<MembershipOptions>
