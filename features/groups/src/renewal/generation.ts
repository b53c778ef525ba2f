// A group and the groups that have renewed it are its *generations*. This is what each shows the others.

import type { Epochs } from '../membership/epochs.ts'
import type { GroupEvent } from '../membership/group-event.ts'
import type { Membership } from '../membership/membership.ts'
import type { LetterHandler } from '../membership/membership-parts.ts'
import type { Inbox, Unread } from '../messages/inbox.ts'
import type { Changes } from '../storage/group-records.ts'

export interface Generation {
  readonly id: string
  readonly epochs: Epochs
  readonly membership: Membership
  readonly inbox: Inbox
  readonly handlers: Map<string, LetterHandler>
  /** Calls the listeners. */
  tell(event: GroupEvent): void
  /** Adds a message to the inbox. */
  store(unread: Unread, changes: Changes): void
  /** Higher for a generation whose reader has begun later; 0 if none has. */
  readerNumber: number
  /** True from the moment at which it is closed, or about to be deleted. */
  isEnding: boolean
}
