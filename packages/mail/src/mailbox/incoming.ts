// The receiving side of a mailbox. Each mail enters the inbox once and in the order of the numbers,
// whichever path it took, and is durable before its sender gets a receipt. Everything here comes
// from a peer that may be malicious, so what is remembered is limited for each sender, and no
// sender can fill the inbox for others.
//
// Any change of the store may throw. So the mail is written first, and what says that it has arrived
// afterwards: when its sender repeats it, a mail is never taken for one that is there already.

import { base64Decode, base64Encode, type Clock, emptyBytes, hexEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { mailReceiptsTypeName } from '@myelin/wire'
import type { InboxQuota } from './inbox-quota.ts'
import {
  mailEpochsMax,
  mailForgottenMax,
  mailHeldMax,
  mailRefusalsMax,
  mailSendersMax,
} from './limits.ts'
import { decodeMail, encodeMail } from './mail-codec.ts'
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

interface InboxLane {
  readonly from: AgentId
  /** Used in the keys of notes: sender, its store, priority. */
  readonly name: string
  /** The keys of the two notes that each mail changes. */
  readonly nextKey: string
  readonly newestKey: string
  /** The number of the next mail to enter the inbox. */
  next: number
  readonly held: Map<number, Mail>
  readonly refusals: Map<number, ReceiptReason>
  /** When its newest mail was created, by the sender's clock. */
  newestMs: number
  /** Mail that is no newer may have been received before, when the store was known. */
  readonly sinceMs: number
}

interface SenderStore {
  readonly epoch: string
  readonly lanes: readonly InboxLane[]
}

/**
 * Tracks the mail of each sender: the next number for each priority, mails that wait for one before
 * them, and refused numbers until their sender knows about them. The store keeps all of it as
 * notes, so it survives a restart.
 *
 * A sender with a new store begins its numbers anew, and only the latest stores of each sender are
 * remembered. For forgotten stores, the time of their newest mail is kept: mail that is no newer
 * may have been here before, and an attacker who captured it could send it again, so it is refused.
 */
class InboxLanes {
  readonly #store: MailStore
  readonly #clock: Clock
  readonly #quota: InboxQuota
  readonly #ending: (lane: InboxLane) => void
  /** The stores of a sender, the oldest first. */
  readonly #senders = new Map<AgentId, SenderStore[]>()
  /** The time of the newest mail of forgotten stores; the oldest entry comes first. */
  readonly #forgotten = new Map<AgentId, number>()

  /** `ending` is called before a lane is forgotten, and has to empty it of held mail and refusals. */
  constructor(
    { store, clock, quota }: { store: MailStore; clock: Clock; quota: InboxQuota },
    ending: (lane: InboxLane) => void,
  ) {
    this.#ending = ending
    this.#quota = quota
    this.#store = store
    this.#clock = clock
    const forgotten = [...store.notes('forgotten/')].map(([key, at]) => [key, Number(at)] as const)
    for (const [key, atMs] of forgotten.sort(([, a], [, b]) => a - b))
      this.#forgotten.set(key.slice('forgotten/'.length) as AgentId, atMs)
    const begun = [...store.notes('epoch/')].sort(([, a], [, b]) => Number(a) - Number(b))
    for (const [key] of begun) {
      const [, from, epoch] = key.split('/') as [string, AgentId, string]
      this.#add(from, epoch)
    }
  }

  /**
   * Returns the queues of one store of a sender, in the order of the priorities. Undefined if the
   * store is unknown and none of the mails is newer than those of forgotten stores.
   */
  of(from: AgentId, epoch: string, mails: readonly Mail[]): readonly InboxLane[] | undefined {
    const known = this.#senders.get(from)?.find((store) => store.epoch === epoch)
    if (known !== undefined) return known.lanes
    const sinceMs = this.#forgotten.get(from) ?? 0
    if (mails.length > 0 && mails.every(({ createdMs }) => createdMs <= sinceMs)) return undefined
    if (this.#senders.size >= mailSendersMax && !this.#senders.has(from)) this.#forgetSender()
    const stores = this.#senders.get(from) ?? []
    if (stores.length >= mailEpochsMax) this.#forgetOldest(from, stores)
    this.#store.note(`epoch/${from}/${epoch}`, String(this.#clock.wallMs()))
    if (sinceMs > 0) this.#store.note(`since/${from}/${epoch}`, String(sinceMs))
    return this.#add(from, epoch)
  }

  /** Call it when the mails before `next` are in the store. */
  advance(lane: InboxLane, next: number): void {
    lane.next = next
    this.#store.note(lane.nextKey, String(next))
  }

  /** Called when a mail has arrived whose number will be remembered. */
  heard(lane: InboxLane, { createdMs }: Mail): void {
    if (createdMs <= lane.newestMs) return
    this.#store.note(lane.newestKey, String(createdMs))
    lane.newestMs = createdMs
  }

  hold(lane: InboxLane, mail: Mail): void {
    this.#store.note(`held/${lane.name}/${mail.sequence}`, base64Encode(encodeMail(mail)))
    lane.held.set(mail.sequence, mail)
    if (mail.type !== '') this.#quota.hold(lane.from, mail.payload.length)
  }

  release(lane: InboxLane, { sequence }: Mail): void {
    const mail = lane.held.get(sequence)
    lane.held.delete(sequence)
    if (mail !== undefined && mail.type !== '') this.#quota.release(lane.from, mail.payload.length)
    this.#store.note(`held/${lane.name}/${sequence}`, undefined)
  }

  refuse(lane: InboxLane, sequence: number, reason: ReceiptReason): void {
    this.#store.note(`refused/${lane.name}/${sequence}`, reason)
    lane.refusals.set(sequence, reason)
  }

  /** Forgets refusals below a number, because the sender knows them. */
  forgetRefusals(lane: InboxLane, below: number): void {
    for (const sequence of lane.refusals.keys())
      if (sequence < below) {
        lane.refusals.delete(sequence)
        this.#store.note(`refused/${lane.name}/${sequence}`, undefined)
      }
  }

  #add(from: AgentId, epoch: string): readonly InboxLane[] {
    const since = `since/${from}/${epoch}`
    const sinceMs = Number(this.#store.notes(since).get(since) ?? 0)
    const lanes = mailPriorities.map((_, i) => this.#load(from, `${from}/${epoch}/${i}`, sinceMs))
    this.#senders.set(from, [...(this.#senders.get(from) ?? []), { epoch, lanes }])
    return lanes
  }

  #load(from: AgentId, name: string, sinceMs: number): InboxLane {
    const held = new Map<number, Mail>()
    for (const text of this.#store.notes(`held/${name}/`).values()) {
      const mail = decodeMail(base64Decode(text) ?? new Uint8Array(0))
      if (mail.ok) held.set(mail.value.sequence, mail.value)
    }
    for (const { type, payload } of held.values())
      if (type !== '') this.#quota.hold(from, payload.length)
    const refusals = new Map<number, ReceiptReason>()
    for (const [key, reason] of this.#store.notes(`refused/${name}/`))
      refusals.set(Number(key.slice(key.lastIndexOf('/') + 1)), reason as ReceiptReason)
    const [nextKey, newestKey] = [`lane/${name}`, `newest/${name}`]
    const next = Number(this.#store.notes(nextKey).get(nextKey) ?? 1)
    const receivedMs = next === 1 && held.size === 0 ? 0 : this.#clock.wallMs()
    // Earlier versions did not store this time: everything that has arrived was created before now.
    const newestMs = Number(this.#store.notes(newestKey).get(newestKey) ?? receivedMs)
    return { from, name, nextKey, newestKey, next, held, refusals, newestMs, sinceMs }
  }

  /** Forgets the sender whose first mail is the oldest. */
  #forgetSender(): void {
    for (const [from, stores] of this.#senders) {
      for (const store of stores) this.#forget(from, store)
      this.#senders.delete(from)
      return
    }
  }

  /**
   * Forgets the store whose newest mail is the oldest, so that as little as possible of the mail in
   * transit is refused.
   */
  #forgetOldest(from: AgentId, stores: SenderStore[]): void {
    const oldest = stores.reduce((one, other) => (newestOf(other) < newestOf(one) ? other : one))
    stores.splice(stores.indexOf(oldest), 1)
    this.#forget(from, oldest)
  }

  #forget(from: AgentId, store: SenderStore): void {
    this.#remember(from, newestOf(store))
    this.#store.note(`epoch/${from}/${store.epoch}`, undefined)
    this.#store.note(`since/${from}/${store.epoch}`, undefined)
    for (const lane of store.lanes) {
      this.#ending(lane)
      this.#store.note(lane.nextKey, undefined)
      this.#store.note(lane.newestKey, undefined)
    }
  }

  #remember(from: AgentId, newestMs: number): void {
    const atMs = Math.max(newestMs, this.#forgotten.get(from) ?? 0)
    this.#forgotten.delete(from)
    for (const agent of this.#forgotten.keys()) {
      if (this.#forgotten.size < mailForgottenMax) break
      this.#forgotten.delete(agent)
      this.#store.note(`forgotten/${agent}`, undefined)
    }
    if (atMs === 0) return
    this.#forgotten.set(from, atMs)
    this.#store.note(`forgotten/${from}`, String(atMs))
  }
}

function newestOf({ lanes }: SenderStore): number {
  return Math.max(...lanes.map(({ newestMs }) => newestMs))
}
