// Mails that were written and will soon be read. Most leave or are handled at once, so they need
// not be read from disk. A queue contains either everything after a position or nothing. It never
// differs from the disk; it is only faster.

import type { Mail } from '../mailbox/ports.ts'

const queueBytesMax = 8 * 1024 * 1024

interface Recent<Kept extends Mail> {
  readonly position: number
  readonly mail: Kept
}

export class RecentMails<Kept extends Mail> {
  /** Everything that was written after this position is in the queue. */
  #after: number
  #last: number
  #queue: Recent<Kept>[] = []
  /** Number of mails in the queue that have been read. */
  #read = 0
  #bytes = 0

  constructor(last: number) {
    this.#after = last
    this.#last = last
  }

  add(position: number, mail: Kept): void {
    // The mail replaces one that is being written, or one that was removed.
    if (position <= this.#last) {
      this.forget()
      return
    }
    this.#last = position
    this.#bytes += mail.payload.length
    if (this.#bytes > queueBytesMax) this.forget()
    else this.#queue.push({ position, mail })
  }

  /**
   * Returns the mails after one position and up to another, each once, or undefined if they have to
   * be read from disk.
   */
  take(
    after: number,
    upTo: number,
    limits: { readonly messagesMax: number; readonly bytesMax: number },
  ): readonly Kept[] | undefined {
    if (after < this.#after) return undefined
    const mails: Kept[] = []
    let bytes = 0
    for (; this.#read < this.#queue.length; this.#read += 1) {
      const { position, mail } = this.#queue[this.#read] as Recent<Kept>
      if (position > upTo || mails.length >= limits.messagesMax) break
      if (position > after) {
        bytes += mail.payload.length
        if (mails.length > 0 && bytes > limits.bytesMax) break
        mails.push(mail)
      }
      this.#after = position
      this.#bytes -= mail.payload.length
    }
    if (this.#read > 1024 || this.#read === this.#queue.length) {
      this.#queue = this.#queue.slice(this.#read)
      this.#read = 0
    }
    return mails
  }

  /** Notes that the disk has nothing after `after` and up to `upTo`, so that it is not asked again. */
  nothingBehind(after: number, upTo: number): void {
    if (this.#after <= upTo) this.#after = Math.min(this.#after, after)
  }

  /** Notes that unread mails may have been deleted from disk. */
  removed(position: number): void {
    if (position > this.#after) this.forget()
  }

  forget(): void {
    this.#after = this.#last
    this.#queue = []
    this.#read = 0
    this.#bytes = 0
  }
}
