// A mail store in memory, for agents without a home. Its mail is lost when the process ends, unless a
// journal keeps it (mail-journal.ts).

import type { Random } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { readMailsKeptMax } from './limits.ts'
import { mailEpochBytes } from './mail-codec.ts'
import type { MailJournal } from './mail-journal.ts'
import {
  type DeadLetter,
  type InboxMail,
  type InboxUse,
  type LaneName,
  type Mail,
  type MailStore,
  mailPriorities,
  type OutboxLane,
  type ReadLimits,
  type UnreadPosition,
} from './ports.ts'

interface Lane extends LaneName {
  next: number
  /** In the order of their numbers. */
  readonly mails: Map<number, Mail>
}

/** Keeps mail in memory, and in a journal if there is one. */
export class MemoryMailStore implements MailStore {
  readonly epoch: Uint8Array
  readonly #notes = new Map<string, string>()
  readonly #outbox = new Map<string, Lane>()
  /** Unread mails by type and priority, in the order of their cursors. */
  readonly #unread = new Map<string, Map<number, InboxMail>>()
  readonly #inbox = new Map<number, { readonly mail: InboxMail; isRead: boolean }>()
  readonly #dead = new Map<number, DeadLetter>()
  readonly #readKeptMax: number
  readonly #journal: MailJournal | undefined
  #cursor = 0
  #letters = 0

  /** Read mails are kept until `readKeptMax` newer ones were read. */
  constructor(
    random: Random,
    readKeptMax: number = readMailsKeptMax,
    journal: MailJournal | undefined = undefined,
  ) {
    this.#readKeptMax = readKeptMax
    this.#journal = journal
    this.epoch = journal?.epoch ?? random.fill(new Uint8Array(mailEpochBytes))
    if (journal !== undefined) this.#restore(journal)
  }

  shortageOf(bytes: number): Error | undefined {
    return this.#journal?.shortageOf?.(bytes)
  }

  settled(): Promise<void> {
    return this.#journal?.settled() ?? Promise.resolve()
  }

  watchFailure(failed: (error: Error) => void): void {
    this.#journal?.watchFailure?.(failed)
  }

  async close(): Promise<void> {
    await this.#journal?.settled()
  }

  note(key: string, value: string | undefined): void {
    this.#journal?.write(['note', key], value)
    if (value === undefined) this.#notes.delete(key)
    else this.#notes.set(key, value)
  }

  notes(prefix: string): ReadonlyMap<string, string> {
    return new Map([...this.#notes].filter(([key]) => key.startsWith(prefix)).sort())
  }

  outboxLanes(): readonly OutboxLane[] {
    return [...this.#outbox.values()].map(({ to, priority, next, mails }) => {
      const bytes = [...mails.values()].reduce((sum, { payload }) => sum + payload.length, 0)
      const lane = { to, priority, next, messages: mails.size, bytes }
      const standIns = [...mails.values()].flatMap((one) => (one.type === '' ? [one.sequence] : []))
      return standIns.length === 0 ? lane : { ...lane, standIns }
    })
  }

  post(to: AgentId, mail: Mail): void {
    const { priority, sequence } = mail
    const lane = this.#lane({ to, priority }, true)
    this.#journal?.write(['out', to, priority, sequence], mail)
    lane.mails.set(sequence, mail)
    if (sequence < lane.next) return
    lane.next = sequence + 1
    this.#journal?.write(['next', to, priority], lane.next)
  }

  outgoing(name: LaneName, from: number, limits: ReadLimits): readonly Mail[] {
    const { next, mails } = this.#lane(name)
    const taken = new Taken<Mail>(limits)
    for (let sequence = from; sequence < next; sequence += 1) {
      const mail = mails.get(sequence)
      if (mail !== undefined && !(this.#isDurable(mail) && taken.take(mail))) break
    }
    return taken.mails
  }

  outboxFloor(name: LaneName): number {
    const { next, mails } = this.#lane(name)
    for (const sequence of mails.keys()) return sequence
    return next
  }

  confirm(name: LaneName, sequences: readonly number[]): void {
    const { mails } = this.#lane(name)
    for (const sequence of sequences)
      if (mails.has(sequence)) {
        this.#journal?.write(['out', name.to, name.priority, sequence])
        mails.delete(sequence)
      }
  }

  accept(from: AgentId, mail: Mail): number {
    this.#cursor += 1
    const kept: InboxMail = { ...mail, from, cursor: this.#cursor }
    this.#journal?.write(['in', kept.cursor], kept)
    this.#keep(kept)
    const old = this.#cursor - this.#readKeptMax
    if (this.#inbox.get(old)?.isRead === true) this.#drop(old)
    return kept.cursor
  }

  unreadTypes(): readonly string[] {
    const positions = [...this.#unread].filter(([, mails]) => mails.size > 0)
    return [...new Set(positions.map(([place]) => place.slice(place.indexOf(' ') + 1)))].sort()
  }

  unreadUse(): readonly InboxUse[] {
    const uses = new Map<AgentId, { messages: number; bytes: number }>()
    for (const mails of this.#unread.values())
      for (const { from, payload } of mails.values()) {
        const use = uses.get(from) ?? { messages: 0, bytes: 0 }
        uses.set(from, { messages: use.messages + 1, bytes: use.bytes + payload.length })
      }
    return [...uses].map(([from, use]) => ({ from, ...use }))
  }

  unread({ type, priority, after }: UnreadPosition, limits: ReadLimits): readonly InboxMail[] {
    const taken = new Taken<InboxMail>(limits)
    for (const mail of this.#unread.get(`${priority} ${type}`)?.values() ?? [])
      if (mail.cursor > after && !(this.#isDurable(mail) && taken.take(mail))) break
    return taken.mails
  }

  finish(cursor: number): boolean {
    const kept = this.#inbox.get(cursor)
    if (kept === undefined || kept.isRead) return false
    this.#journal?.write(['read', cursor], true)
    this.#markRead(kept)
    if (cursor <= this.#cursor - this.#readKeptMax) this.#drop(cursor)
    return true
  }

  history(after: number, limits: ReadLimits): readonly (InboxMail & { isRead: boolean })[] {
    const taken = new Taken<InboxMail & { isRead: boolean }>(limits)
    for (const [cursor, { mail, isRead }] of this.#inbox)
      if (cursor > after && !taken.take({ ...mail, isRead })) break
    return taken.mails
  }

  bury(letter: Omit<DeadLetter, 'number'>): number {
    this.#letters += 1
    const kept = { ...letter, number: this.#letters }
    this.#journal?.write(['letters'], this.#letters)
    this.#journal?.write(['dead', this.#letters], kept)
    this.#dead.set(this.#letters, kept)
    return this.#letters
  }

  deadLetters(after: number, messagesMax: number): readonly DeadLetter[] {
    const letters = [...this.#dead.values()].filter(({ number }) => number > after)
    return letters.slice(0, messagesMax)
  }

  forget(number: number): boolean {
    this.#journal?.write(['dead', number])
    return this.#dead.delete(number)
  }

  #isDurable(mail: Mail): boolean {
    return this.#journal?.isWritten(mail) ?? true
  }

  #keep(mail: InboxMail): void {
    this.#inbox.set(mail.cursor, { mail, isRead: false })
    const position = `${mail.priority} ${mail.type}`
    const unread = this.#unread.get(position) ?? new Map()
    this.#unread.set(position, unread.set(mail.cursor, mail))
  }

  #markRead(kept: { readonly mail: InboxMail; isRead: boolean }): void {
    const { cursor, priority, type } = kept.mail
    kept.isRead = true
    this.#unread.get(`${priority} ${type}`)?.delete(cursor)
  }

  #drop(cursor: number): void {
    this.#inbox.delete(cursor)
    this.#journal?.write(['in', cursor])
    this.#journal?.write(['read', cursor])
  }

  #restore(journal: MailJournal): void {
    for (const { key, value } of journal.takeEntries()) {
      if (key[0] === 'note') this.#notes.set(key[1], value as string)
      else if (key[0] === 'next')
        this.#lane({ to: key[1], priority: key[2] }, true).next = value as number
      else if (key[0] === 'out')
        this.#lane({ to: key[1], priority: key[2] }, true).mails.set(key[3], value as Mail)
      else if (key[0] === 'letters') this.#letters = value as number
      else if (key[0] === 'dead') this.#dead.set(key[1], value as DeadLetter)
      else if (key[0] === 'in') this.#keep(value as InboxMail)
      else {
        const kept = this.#inbox.get(key[1])
        if (kept !== undefined) this.#markRead(kept)
        this.#cursor = Math.max(this.#cursor, key[1])
      }
    }
    // The last mail is always kept, read or not.
    for (const cursor of this.#inbox.keys()) this.#cursor = Math.max(this.#cursor, cursor)
    // No number is given out twice, even if its counter is missing.
    for (const number of this.#dead.keys()) this.#letters = Math.max(this.#letters, number)
    for (const lane of this.#outbox.values())
      for (const sequence of lane.mails.keys()) lane.next = Math.max(lane.next, sequence + 1)
  }

  /** Only a lane that gets mail is kept. */
  #lane({ to, priority }: LaneName, isKept = false): Lane {
    const key = `${to} ${mailPriorities.indexOf(priority)}`
    const lane = this.#outbox.get(key) ?? { to, priority, next: 1, mails: new Map() }
    if (isKept) this.#outbox.set(key, lane)
    return lane
  }
}

/** Collects as many mails as the limits allow, but at least one. */
class Taken<Kept extends Mail> {
  readonly mails: Kept[] = []
  readonly #limits: ReadLimits
  #bytes = 0

  constructor(limits: ReadLimits) {
    this.#limits = limits
  }

  take(mail: Kept): boolean {
    const { messagesMax, bytesMax } = this.#limits
    this.#bytes += mail.payload.length
    const isFull = this.mails.length >= messagesMax || this.#bytes > bytesMax
    if (isFull && this.mails.length > 0) return false
    this.mails.push(mail)
    return true
  }
}
