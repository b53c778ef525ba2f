// The receiving side of a mailbox. Each mail enters the inbox once and in the order of the numbers,
// whichever path it took, and is durable before its sender gets a receipt. Everything here comes
// from a peer that may be malicious, so what is remembered is limited for each sender, and no
// sender can fill the inbox for others.
//
// Any change of the store may throw. So the mail is written first, and what says that it has arrived
// afterwards: when its sender repeats it, a mail is never taken for one that is there already.

import { type Clock, emptyBytes, hexEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { mailReceiptsTypeName } from '@myelin/wire'
import { type InboxLane, InboxLanes } from './inbox-lanes.ts'
import type { InboxQuota } from './inbox-quota.ts'
import { mailHeldMax, mailRefusalsMax } from './limits.ts'
import {
  type InboxMail,
  type Mail,
  type MailBatch,
  type MailStore,
  mailPriorities,
} from './ports.ts'
import { entryOf, type ReceiptReason, type ReceiptSigner, signReceipts } from './receipts.ts'
import { SeenKeys } from './seen-keys.ts'

export interface IncomingParts {
  readonly signer: ReceiptSigner
  readonly clock: Clock
  readonly store: MailStore
  readonly quota: InboxQuota
  /** Called when a mail is in the inbox, though not durable yet. */
  arrived(mail: Mail): void
  /** Called for a mail that had arrived before under another number. */
  duplicate(mail: InboxMail): void
  readonly counts: MailCounts
  /** Takes signed receipts that arrived as mail. */
  receipts(bytes: Uint8Array, from: AgentId): void
}

/** Decides whether a mail is accepted: `none` means that its sender may send the type. */
export type MailAuthorizer = (type: string, bytes: number) => ReceiptReason

export interface MailCounts {
  accepted: number
  duplicates: number
  refused: number
}

export class IncomingMail {
  readonly #parts: IncomingParts
  readonly #lanes: InboxLanes
  readonly #keys: SeenKeys

  constructor(parts: IncomingParts) {
    this.#parts = parts
    // Held mail has been confirmed, so it must not be forgotten with its lane.
    this.#lanes = new InboxLanes(parts, (lane) => this.#raise(lane, 2 ** 53))
    this.#keys = new SeenKeys(parts.store, parts.clock)
  }

  /**
   * Takes a batch whose sender is proved. Resolves with signed receipts once the mails are durable.
   */
  async take(
    batch: MailBatch,
    authorizer: MailAuthorizer,
    repeated: (bytes: number) => boolean = () => true,
  ): Promise<Uint8Array> {
    const { store } = this.#parts
    const { from, floors, mails } = batch
    const lanes = this.#lanes.of(from, hexEncode(batch.epoch), mails)
    for (const [i, lane] of lanes?.entries() ?? []) this.#raise(lane, floors[i] ?? 1)
    let crowded: InboxLane | undefined
    const reasons = mails.map((mail) => {
      const lane = lanes?.[mailPriorities.indexOf(mail.priority)]
      if (lane === undefined) {
        this.#parts.counts.refused += 1
        return 'expired'
      }
      if (mail.sequence < lane.next || lane.held.has(mail.sequence))
        return this.#takeAgain(lane, mail, repeated)
      // No mail overtakes one of its batch: a power failure of the sender may still take that one.
      const reason = lane === crowded ? 'full' : this.#take(lane, mail, authorizer)
      if (reason === 'full') crowded = lane
      return reason
    })
    const [, receipts] = await Promise.all([store.settled(), this.#sign(batch, reasons)])
    return receipts
  }

  /** Hashes and signs while the disk syncs. The receipts are not true before that has succeeded. */
  async #sign(
    { from, to, mails }: MailBatch,
    reasons: readonly ReceiptReason[],
  ): Promise<Uint8Array> {
    const { store, signer, clock } = this.#parts
    await store.syncBegun?.()
    const entries = mails.map((mail, i) => {
      if (reasons[i] !== 'none') return entryOf(mail, 'failed', reasons[i])
      const isOther = mail.isKeyed && mail.type !== '' && this.#keys.hasOtherContent(from, mail)
      return entryOf(mail, 'stored', isOther ? 'duplicate' : 'none')
    })
    return await signReceipts(signer, { from, to, atMs: clock.wallMs() }, entries)
  }

  #takeAgain(lane: InboxLane, mail: Mail, repeated: (bytes: number) => boolean): ReceiptReason {
    this.#parts.counts.duplicates += 1
    return repeated(mail.payload.length) ? (lane.refusals.get(mail.sequence) ?? 'none') : 'full'
  }

  /** Returns why a new mail is not stored, or `none`. */
  #take(lane: InboxLane, mail: Mail, authorizer: MailAuthorizer): ReceiptReason {
    const { sequence } = mail
    const reason = lane.refusals.get(sequence) ?? this.#objection(lane, mail, authorizer)
    // Without its refusal, a repeated mail would count as stored. So if there is no room for another
    // one, the mail waits until its sender knows the earlier ones.
    const isCrowded = reason !== 'none' && lane.refusals.size >= mailRefusalsMax + mailHeldMax
    if (reason === 'full' || isCrowded) return 'full'
    this.#lanes.heard(lane, mail)
    if (reason !== 'none') {
      this.#parts.counts.refused += 1
      this.#lanes.refuse(lane, sequence, reason)
    }
    // Of a refused mail, only the number waits for its turn.
    const kept =
      reason === 'none' && mail.type !== '' ? mail : { ...mail, type: '', payload: emptyBytes }
    if (sequence > lane.next) this.#lanes.hold(lane, kept)
    else {
      this.#enter(lane, mail)
      this.#enterHeld(lane)
    }
    return reason
  }

  #objection(lane: InboxLane, mail: Mail, authorizer: MailAuthorizer): ReceiptReason {
    const { type, payload, sequence, createdMs, expiresMs } = mail
    const { quota, store } = this.#parts
    const isEarly = sequence > lane.next
    if (isEarly && lane.held.size >= mailHeldMax) return 'full'
    // An empty type marks a mail that was given up. Receipts are for the mailbox itself.
    if (type === '') return 'none'
    if (type === mailReceiptsTypeName)
      return !isEarly || quota.hasRoomToHold(lane.from, payload.length) ? 'none' : 'full'
    if (expiresMs <= this.#parts.clock.wallMs() || createdMs <= lane.sinceMs) return 'expired'
    const reason = authorizer(type, payload.length)
    if (reason !== 'none') return reason
    // A mail that does not fit an empty inbox will never find room.
    if (payload.length > quota.mailBytesMax) return 'payload-invalid'
    const hasRoom = isEarly
      ? quota.hasRoomToHold(lane.from, payload.length)
      : quota.hasRoom(lane.from, payload.length)
    return hasRoom && !store.shortageOf?.(payload.length) ? 'none' : 'full'
  }

  /** Accepts the next mail in its sequence. */
  #enter(lane: InboxLane, mail: Mail): void {
    const isNew = !lane.refusals.has(mail.sequence) && this.#deliver(lane.from, mail)
    this.#lanes.advance(lane, mail.sequence + 1)
    if (isNew && mail.isKeyed) this.#keys.add(lane.from, mail)
    if (lane.held.has(mail.sequence)) this.#lanes.release(lane, mail)
  }

  /** Returns whether the mail is new in the inbox. */
  #deliver(from: AgentId, mail: Mail): boolean {
    if (mail.type === '') return false
    if (mail.type === mailReceiptsTypeName) {
      this.#parts.receipts(mail.payload, from)
      return false
    }
    if (mail.isKeyed && this.#keys.has(from, mail)) {
      this.#parts.counts.duplicates += 1
      this.#parts.duplicate({ ...mail, from, cursor: 0 })
      return false
    }
    this.enter(from, mail)
    this.#parts.counts.accepted += 1
    return true
  }

  /** Puts a mail into the inbox, whatever its number. */
  enter(from: AgentId, mail: Mail): void {
    const { store, quota, arrived } = this.#parts
    store.accept(from, mail)
    quota.add(from, mail.payload.length)
    arrived(mail)
  }

  #enterHeld(lane: InboxLane): void {
    for (let mail = lane.held.get(lane.next); mail !== undefined; mail = lane.held.get(lane.next))
      this.#enter(lane, mail)
  }

  /**
   * The sender will not send anything below this number any more, so waiting mails can enter the
   * inbox.
   */
  #raise(lane: InboxLane, floor: number): void {
    if (floor > lane.next) {
      const below = [...lane.held.values()].filter(({ sequence }) => sequence < floor)
      for (const mail of below.sort((a, b) => a.sequence - b.sequence))
        if (mail.sequence >= lane.next) this.#enter(lane, mail)
        else this.#lanes.release(lane, mail)
      this.#lanes.advance(lane, floor)
    }
    // A mail whose turn has come still waits if the store has failed at that moment.
    this.#enterHeld(lane)
    this.#lanes.forgetRefusals(lane, floor)
  }
}
