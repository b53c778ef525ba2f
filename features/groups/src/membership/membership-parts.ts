// What a membership begins with, and what it tells its group.

import type { AgentId } from '@myelin/identity'
import type { CiphersuiteImpl } from 'ts-mls/crypto/ciphersuite.js'
import type { Verdict } from '../delivery/seen-messages.ts'
import type { Epoch } from '../epochs/epoch.ts'
import type { GroupMessage } from '../messages/inbox.ts'
import type { Changes, GroupRecords } from '../storage/group-records.ts'
import type { Epochs } from './epochs.ts'
import type { GroupEvent } from './group-event.ts'

export interface MembershipState {
  readonly id: string
  readonly suite: CiphersuiteImpl
  readonly epochs: Epochs
  readonly records: GroupRecords
  /** The records in the store; empty for a new group. */
  readonly loaded: ReadonlyMap<string, Uint8Array>
}

/**
 * Handles messages of its types before they reach the inbox. `isRoster` says whether a list names
 * exactly the members to whom the message was written.
 */
export type LetterHandler = (
  message: GroupMessage,
  isRoster: (agents: readonly AgentId[]) => boolean,
) => void

/** What the groups say that this one renews, or that renew it. */
export interface Relatives {
  /** Whether a later one has removed the agent. */
  isBarred(agent: AgentId): boolean
  /** Whether the agent has created a later one, to which this agent is about to move. */
  isAnnouncer(agent: AgentId): boolean
  /** What has become of a message that has arrived in one of them. */
  verdictOn(from: AgentId, id: string): Verdict | undefined
}

/** The events of a membership. */
export interface MembershipEvents {
  readonly relatives: Relatives
  tell(event: GroupEvent): void
  /** Whether messages of this type go to a handler instead of the readers. */
  isHandled(type: string): boolean
  /** Hands over a message that was written in `epoch`. It is stored together with `changes`. */
  deliver(message: GroupMessage, epoch: Epoch, changes: Changes): void
  /** Called when the decrypted messages are in the store. */
  saved(): void
}
