// Mail that its sender has taken back. It is kept as a dead letter, but is not meant to be sent again.

import type { DeadLetter } from './ports.ts'

/** The reason of its dead letter. Mailboxes store it, so it never changes. */
const cancelledReason = 'the mail was cancelled'

/** Gives up a mail for its sender. Callers that wait for the mail get the `cause`. */
export class MailCancellation extends Error {
  constructor(cause: unknown) {
    super(cancelledReason, { cause })
  }
}

/** Whether the sender has cancelled the mail of this dead letter. */
export function isCancelledLetter({ reason }: Pick<DeadLetter, 'reason'>): boolean {
  return reason === cancelledReason
}
