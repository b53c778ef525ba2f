// What a membership begins with, and what it tells its group.

import type { AgentId } from '@myelin/identity'
import type { CiphersuiteImpl } from 'ts-mls/crypto/ciphersuite.js'
import type { Epoch } from '../epochs/epoch.ts'
import type { Changes, GroupRecords } from '../storage/group-records.ts'
import type { Epochs } from './epochs.ts'
import type { GroupEvent, GroupFault } from './group-event.ts'

export interface MembershipState {
  readonly id: string
  readonly suite: CiphersuiteImpl
  readonly epochs: Epochs
  readonly records: GroupRecords
  /** The records in the store; empty for a new group. */
  readonly loaded: ReadonlyMap<string, Uint8Array>
}

export interface OpenedLetter {
  readonly from: AgentId
  readonly plaintext: Uint8Array
  readonly epoch: Epoch
}

/** The events of a membership. */
export interface MembershipEvents {
  tell(event: GroupEvent): void
  /** Called when a message was decrypted. Its content is written together with `changes`. */
  opened(letter: OpenedLetter, changes: Changes): GroupFault | undefined
  /** Called when the decrypted messages are in the store. */
  saved(): void
}
