// What a membership begins with, and what it tells its group.

import type { CiphersuiteImpl } from 'ts-mls/crypto/ciphersuite.js'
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

/** The events of a membership. */
export interface MembershipEvents {
  tell(event: GroupEvent): void
  /** Whether messages of this type go to a handler instead of the readers. */
  isHandled(type: string): boolean
  /** Hands over a message that was written in `epoch`. It is stored together with `changes`. */
  deliver(message: GroupMessage, epoch: Epoch, changes: Changes): void
  /** Called when the decrypted messages are in the store. */
  saved(): void
}
