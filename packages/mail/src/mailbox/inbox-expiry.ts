// The expiry of mail that waits in the inbox.

import type { Clock, Timer } from '@myelin/base'
import * as limits from './limits.ts'
import { type InboxMail, type MailStore, mailPriorities } from './ports.ts'

interface InboxExpiryParts {
  readonly clock: Clock
  readonly store: MailStore
  /** Makes a dead letter of the mail, unless a handler or reader has it. */
  expire(mail: InboxMail): void
}

/**
 * Finds mail that expires while it waits in the inbox. It remembers only the earliest time, and
 * searches the unread mail then, so the arrival of a mail costs one comparison.
 */
export class InboxExpiry {
  readonly #parts: InboxExpiryParts
  /** No waiting mail expires before this Unix time. */
  #dueMs = Number.POSITIVE_INFINITY
  /** The next search does not begin before this monotonic time. */
  #pausedUntilMs = 0
  #timer: Timer | undefined
  #isSearching = false
  #isClosed = false

  constructor(parts: InboxExpiryParts) {
    this.#parts = parts
    if (parts.store.unreadTypes().length > 0) this.watch(0)
  }

  /** Call this when a mail enters the inbox or returns to it. */
  watch(expiresMs: number): void {
    if (expiresMs >= this.#dueMs || expiresMs === limits.mailNeverMs) return
    this.#dueMs = expiresMs
    this.#schedule()
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #schedule(): void {
    this.#timer?.cancel()
    if (this.#isSearching || this.#isClosed || this.#dueMs === Number.POSITIVE_INFINITY) return
    const { clock } = this.#parts
    const delayMs = Math.max(
      Math.min(this.#dueMs - clock.wallMs(), limits.mailExpiryCheckMs),
      this.#pausedUntilMs - clock.monotonicMs(),
      0,
    )
    this.#timer = clock.setTimer(delayMs, () =>
      this.#dueMs > clock.wallMs() ? this.#schedule() : void this.#search(),
    )
  }

  async #search(): Promise<void> {
    const { clock, store } = this.#parts
    this.#isSearching = true
    this.#dueMs = Number.POSITIVE_INFINITY
    let pauseMs = limits.mailExpiryPauseMs
    try {
      // The store shows only durable mail.
      await store.settled()
      const beganMs = clock.monotonicMs()
      for (const type of this.#isClosed ? [] : store.unreadTypes())
        for (const priority of mailPriorities) await this.#searchIn({ type, priority })
      pauseMs = Math.max(pauseMs, (clock.monotonicMs() - beganMs) / limits.mailExpiryTimeShare)
    } catch {
      // The store reports its own failure.
      this.#dueMs = 0
      pauseMs = limits.mailExpiryCheckMs
    }
    this.#pausedUntilMs = clock.monotonicMs() + pauseMs
    this.#isSearching = false
    this.#schedule()
  }

  async #searchIn(queue: Pick<InboxMail, 'type' | 'priority'>): Promise<void> {
    const { clock, store, expire } = this.#parts
    for (let after = 0; !this.#isClosed; ) {
      const mails = store.unread({ ...queue, after }, limits.mailPage)
      const last = mails.at(-1)
      if (last === undefined) return
      const nowMs = clock.wallMs()
      for (const mail of mails)
        if (mail.expiresMs <= nowMs) expire(mail)
        else this.watch(mail.expiresMs)
      after = last.cursor
      await new Promise<void>((resolve) => clock.setTimer(0, resolve))
    }
  }
}
