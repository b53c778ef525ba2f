// Tracks the mail of each sender: the next number for each priority, mails that wait for one before
// them, and refused numbers until their sender knows about them. The store keeps all of it as
// notes, so it survives a restart.
//
// A sender with a new store begins its numbers anew, and only the latest stores of each sender are
// remembered. For forgotten stores, the time of their newest mail is kept: mail that is no newer
// may have been here before, and an attacker who captured it could send it again, so it is refused.

import { base64Decode, base64Encode, type Clock } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { InboxQuota } from './inbox-quota.ts'
import { mailEpochsMax, mailForgottenMax, mailSendersMax } from './limits.ts'
import { decodeMail, encodeMail } from './mail-codec.ts'
import { type Mail, type MailStore, mailPriorities } from './ports.ts'
import type { ReceiptReason } from './receipts.ts'

export interface InboxLane {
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

export class InboxLanes {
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
    const heardMs = next === 1 && held.size === 0 ? 0 : this.#clock.wallMs()
    // Earlier versions did not store this time: everything that has arrived was created before now.
    const newestMs = Number(this.#store.notes(newestKey).get(newestKey) ?? heardMs)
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
