// Processes incoming receipts: waiting callers get them, and mail that the recipient has leaves the
// outbox. Forged and repeated receipts change nothing and are reported.

import { type Clock, equalBytes } from '@myelin/base'
import { FabricError, roleHint } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { DeadLetters } from './dead-letters.ts'
import { isOfOtherContent, keyReused } from './key-reuse.ts'
import type { MailStore } from './ports.ts'
import { reaches, receiptAt } from './receipt.ts'
import {
  openReceipts,
  type ReceiptBatch,
  type ReceiptEntry,
  type ReceiptFault,
  type ReceiptReason,
} from './receipts.ts'
import {
  forgetMail,
  isMarked,
  type Lane,
  laneOf,
  type Recipient,
  type Waiter,
} from './recipient.ts'
import type { SentKeys } from './sent-keys.ts'

export interface ReceiptIntakeParts {
  readonly self: AgentId
  readonly store: MailStore
  readonly dead: DeadLetters
  readonly keys: SentKeys
  readonly clock: Clock
  recipient(agent: AgentId): Recipient | undefined
}

export class ReceiptIntake {
  readonly #parts: ReceiptIntakeParts

  constructor(parts: ReceiptIntakeParts) {
    this.#parts = parts
  }

  /**
   * `isVouched` means that a path has brought the receipts and vouches for the agent that keeps the
   * mail. Returns false if some mails have to be sent again later.
   */
  take(bytes: Uint8Array, isVouched = false): boolean | ReceiptFault {
    const opened = openReceipts(bytes)
    if (!opened.ok) return opened.fault
    const batch = opened.value
    const recipient = this.#parts.recipient(batch.to)
    if (batch.from !== this.#parts.self || recipient === undefined) return 'receipt_other_mail'
    const isRecipient = batch.signer === batch.to
    if (!isRecipient && !isVouched && batch.signer !== batch.from) return 'receipt_signer'
    let isRoom = true
    let known = 0
    const confirmed = recipient.lanes.map((): number[] => [])
    for (const [index, entry] of batch.entries.entries()) {
      const lane = laneOf(recipient, entry.priority)
      const mark = lane.marks.get(entry.sequence)
      // After a restart, a mail that has left is recognised by its key only.
      const isKeyed = mark?.isKeyed ?? this.#parts.keys.isOf(batch.to, entry)
      if (mark === undefined ? !isKeyed : !isMarked(mark, entry.id)) continue
      const isReadable = isRecipient || !isVouched
      if (mark?.isStandIn === false && isReadable && !equalBytes(mark.digest(), entry.digest))
        return 'receipt_other_mail'
      known += 1
      if (isRecipient) lane.isCrowded = !isRoom || entry.reason === 'full'
      if (entry.reason === 'full') {
        lane.cursor = Math.min(lane.cursor, entry.sequence)
        isRoom = false
        continue
      }
      if (isRecipient && isOfOtherContent(entry)) this.#refuseReused(lane, entry)
      if (isRecipient) confirmed[recipient.lanes.indexOf(lane)]?.push(entry.sequence)
      if (isKeyed) this.#parts.keys.answered(batch.to, entry.id, receiptAt(batch, index))
      this.#tell(lane, batch, index)
    }
    if (known === 0) return 'receipt_replayed'
    for (const [i, sequences] of confirmed.entries())
      if (sequences.length > 0) this.#confirm(recipient, recipient.lanes[i] as Lane, sequences)
    return isRoom
  }

  /** All callers that wait for a mail get the same result. */
  settle(lane: Lane, sequence: number, error: unknown): void {
    const waiters = lane.waiters.get(sequence) ?? []
    lane.waiters.delete(sequence)
    for (const waiter of waiters) {
      waiter.release?.()
      waiter.reject(error)
    }
  }

  settleAll({ lanes }: Recipient, reason: unknown): void {
    for (const lane of lanes)
      for (const [sequence] of [...lane.waiters]) this.settle(lane, sequence, reason)
  }

  /** If no caller waits any more, only a dead letter shows that the mail was not delivered. */
  #refuseReused(lane: Lane, { id, sequence }: ReceiptEntry): void {
    if (lane.waiters.has(sequence)) this.settle(lane, sequence, keyReused(id))
    else this.#bury(lane, sequence, keyReused(id).message)
  }

  #tell(lane: Lane, batch: ReceiptBatch, index: number): void {
    const { sequence, level, reason } = batch.entries[index] as ReceiptEntry
    const waiters = lane.waiters.get(sequence)
    if (level === 'failed') {
      if (batch.signer !== batch.to) return
      this.#bury(lane, sequence, reason)
      this.settle(lane, sequence, failure(reason))
      return
    }
    if (waiters === undefined) return
    let left: Waiter[] | undefined
    for (const waiter of waiters)
      if (reaches(level, waiter.level)) {
        waiter.release?.()
        waiter.resolve(receiptAt(batch, index))
      } else {
        left ??= []
        left.push(waiter)
      }
    if (left === undefined) lane.waiters.delete(sequence)
    else lane.waiters.set(sequence, left)
  }

  #confirm(recipient: Recipient, lane: Lane, sequences: readonly number[]): void {
    const fresh = sequences.filter((sequence) => lane.marks.get(sequence)?.isConfirmed === false)
    this.#parts.store.confirm(lane, fresh)
    for (const sequence of fresh) {
      const mark = lane.marks.get(sequence)
      if (mark === undefined) continue
      mark.isConfirmed = true
      recipient.messages -= 1
      recipient.bytes -= mark.bytes
    }
    // If a caller is waiting for a mail, another receipt will follow.
    for (const sequence of sequences) if (!lane.waiters.has(sequence)) forgetMail(lane, sequence)
  }

  #bury(lane: Lane, sequence: number, reason: string): void {
    const { store, dead, clock } = this.#parts
    const [mail] = store.outgoing(lane, sequence, { messagesMax: 1, bytesMax: 0 })
    if (mail?.sequence !== sequence || mail.type === '') return
    dead.bury(
      { side: 'out', peer: lane.to, reason, atMs: clock.wallMs(), mail },
      lane.wishes.get(sequence),
    )
  }
}

export function failure(reason: ReceiptReason): FabricError {
  const hint = reason === 'forbidden' ? roleHint : ''
  return new FabricError('FABRIC_MAIL_FAILED', `the recipient refused the mail: ${reason}${hint}`, {
    kind: 'recoverable',
  })
}
