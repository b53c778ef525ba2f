// Receipts that senders still have to get: that a mail was delivered, read or will never be
// handled. Each is stored together with the change that it reports, and travels back as mail, many
// under one signature.

import {
  backoffMs,
  base64Decode,
  base64Encode,
  type Clock,
  describeError,
  type Logger,
  type Random,
  type Timer,
} from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { receiptsSignedMax } from './limits.ts'
import type { InboxMail, MailStore, ReceiptLevel } from './ports.ts'
import { reaches } from './receipt.ts'
import {
  decodeEntry,
  encodeEntry,
  entryOf,
  type ReceiptEntry,
  type ReceiptReason,
  type ReceiptSigner,
  signReceipts,
} from './receipts.ts'

const waits = { firstMs: 1000, maxMs: 60_000 }

export interface OwedReceiptsParts {
  readonly signer: ReceiptSigner
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly store: MailStore
  /** Sends signed receipts back as mail. */
  post(to: AgentId, receipts: Uint8Array): void
}

export class OwedReceipts {
  readonly #parts: OwedReceiptsParts
  /** Entries by sender and by the key of their note. */
  readonly #owed = new Map<AgentId, Map<string, ReceiptEntry>>()
  #paying: Promise<void> | undefined
  /** Tries again later if the signing key is out of reach. */
  #again: Timer | undefined
  #failures = 0
  #isClosed = false

  constructor(parts: OwedReceiptsParts) {
    this.#parts = parts
    for (const [key, text] of parts.store.notes('owed/')) {
      const entry = decodeEntry(base64Decode(text) ?? new Uint8Array(0))
      const from = key.split('/')[1] as AgentId
      if (entry !== undefined) this.#ofSender(from).set(key, entry)
    }
    if (this.#owed.size > 0) this.#payLater()
  }

  /** Notes the outcome of a mail if its sender wants to know it. */
  owe(mail: InboxMail, level: ReceiptLevel, reason: ReceiptReason = 'none'): void {
    const { from, cursor, receipt, sequence, priority } = mail
    const isWanted = receipt === 'delivered' || receipt === 'read'
    if (!isWanted || (level !== 'failed' && !reaches(level, receipt))) return
    const entry = entryOf(mail, level, reason)
    const key = `owed/${from}/${cursor}/${priority}/${sequence}`
    this.#parts.store.note(key, base64Encode(encodeEntry(entry)))
    this.#ofSender(from).set(key, entry)
    this.#payLater()
  }

  /** Resolves when all receipts are on their way. */
  async settled(): Promise<void> {
    while (this.#paying !== undefined) await this.#paying
  }

  close(): void {
    this.#isClosed = true
    this.#again?.cancel()
  }

  #ofSender(from: AgentId): Map<string, ReceiptEntry> {
    const known = this.#owed.get(from)
    if (known !== undefined) return known
    const owed = new Map<string, ReceiptEntry>()
    this.#owed.set(from, owed)
    return owed
  }

  #payLater(): void {
    this.#paying ??= this.#payAll().finally(() => {
      this.#paying = undefined
      // A receipt may have been added since the last check.
      if (this.#owed.size > 0 && !this.#isClosed && this.#again === undefined) this.#payLater()
    })
  }

  async #payAll(): Promise<void> {
    const { logger, clock, random } = this.#parts
    try {
      await this.#pay()
      this.#failures = 0
    } catch (error) {
      this.#failures += 1
      logger.log('warn', 'mail-receipts-delayed', { reason: describeError(error) })
      this.#again = clock.setTimer(backoffMs(this.#failures, random, waits), () => {
        this.#again = undefined
        this.#payLater()
      })
    }
  }

  async #pay(): Promise<void> {
    const { signer, clock, store, post } = this.#parts
    // The receipts that are owed in this turn share a signature.
    await new Promise<void>((resolve) => clock.defer(resolve))
    while (!this.#isClosed && this.#owed.size > 0) {
      const parts = [...this.#owed].map(([from, owed]) => {
        return { from, owed, part: [...owed].slice(0, receiptsSignedMax) }
      })
      // A signed receipt has to be true after a crash as well.
      await store.settled()
      for (const { from, owed, part } of parts) {
        const entries = part.map(([, entry]) => entry)
        const context = { from, to: signer.agent, atMs: clock.wallMs() }
        const receipts = await signReceipts(signer, context, entries)
        if (this.#isClosed) return
        post(from, receipts)
        for (const [key, entry] of part) {
          // A later receipt for the same mail replaces the entry under its key.
          if (owed.get(key) !== entry) continue
          owed.delete(key)
          store.note(key, undefined)
        }
        if (owed.size === 0) this.#owed.delete(from)
      }
    }
  }
}
