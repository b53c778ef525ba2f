// Counts unread mail, mail that waits for its turn, and dead letters, in total and for each sender. A
// sender that floods the inbox is told to wait; others are not affected.

import type { AgentId } from '@myelin/identity'
import {
  mailHeldShare,
  mailInboxBytesMax,
  mailInboxMessagesMax,
  mailSenderShare,
} from './limits.ts'
import type { InboxUse } from './ports.ts'
import { Tally, type Use } from './tally.ts'

export interface QuotaOptions {
  readonly inboxMessagesMax?: number
  readonly inboxBytesMax?: number
}

export class InboxQuota {
  readonly #unread = new Tally()
  readonly #held = new Tally()
  readonly #dead: Tally
  readonly #max: Use

  constructor(options: QuotaOptions, uses: readonly InboxUse[], dead: Tally = new Tally()) {
    this.#dead = dead
    const { inboxMessagesMax = mailInboxMessagesMax, inboxBytesMax = mailInboxBytesMax } = options
    this.#max = { messages: inboxMessagesMax, bytes: inboxBytesMax }
    for (const { from, messages, bytes } of uses) this.#unread.count(from, messages, bytes)
  }

  /** Size of the largest mail that an empty inbox accepts. */
  get mailBytesMax(): number {
    return this.#max.bytes * mailSenderShare
  }

  /** Unread mail of all senders, and of each. */
  get depth(): { readonly messages: number; readonly bytes: number } {
    return this.#unread.total
  }

  get uses(): readonly InboxUse[] {
    return [...this.#unread.uses].map(([from, use]) => ({ from, ...use }))
  }

  /**
   * Whether there is room for a mail whose turn has come. One sender may use at most half of what
   * the others leave, so there is always some room for another, however many flood the inbox. Its own
   * held mail does not count, because it may wait for this one.
   */
  hasRoom(from: AgentId, bytes: number): boolean {
    const fits = (unit: keyof Use, more: number) =>
      this.#kept(from, unit) + more <= this.#share(from, unit)
    return fits('messages', 1) && fits('bytes', bytes)
  }

  /** Whether there is room for a mail that has to wait for one before it. */
  hasRoomToHold(from: AgentId, bytes: number): boolean {
    const fits = (unit: keyof Use, more: number) => {
      const [held, share] = [this.#held.of(from)[unit] + more, this.#share(from, unit)]
      return held <= share * mailHeldShare && held + this.#kept(from, unit) <= share
    }
    return fits('messages', 1) && fits('bytes', bytes)
  }

  add(from: AgentId, bytes: number): void {
    this.#unread.count(from, 1, bytes)
  }

  remove(from: AgentId, bytes: number): void {
    this.#unread.count(from, -1, -bytes)
  }

  hold(from: AgentId, bytes: number): void {
    this.#held.count(from, 1, bytes)
  }

  release(from: AgentId, bytes: number): void {
    this.#held.count(from, -1, -bytes)
  }

  #kept(from: AgentId, unit: keyof Use): number {
    return this.#unread.of(from)[unit] + this.#dead.of(from)[unit]
  }

  #share(from: AgentId, unit: keyof Use): number {
    const taken =
      this.#unread.ofOthers(from, unit) +
      this.#held.ofOthers(from, unit) +
      this.#dead.ofOthers(from, unit)
    return (this.#max[unit] - taken) * mailSenderShare
  }
}
