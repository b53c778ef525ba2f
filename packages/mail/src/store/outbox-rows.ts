// Mail that waits for its recipients. Mails of one lane that have consecutive numbers and are
// written together share a row, whose `sequence` is that of the last one. If some of them leave
// before the others, the others are written again.

import { checksumOf, type Database } from '@myelin/storage'
import { mailOverheadBytes } from '../mailbox/mail-codec.ts'
import { MailPack } from '../mailbox/mail-pack.ts'
import { type Mail, mailPriorities } from '../mailbox/ports.ts'
import { lanesCached } from './lane-rows.ts'
import { unpack } from './row-check.ts'

/** The condition for a row whose only mail has neither a type nor a payload. */
export const isStandIn = `length(mail) = ${mailOverheadBytes}`

/** An empty lane has no `first`. */
interface Span {
  first: number | undefined
  last: number
}

export class OutboxRows {
  readonly #database: Database
  /** The last mails of one lane, which have not been written yet. */
  readonly #pack = new MailPack()
  /**
   * For lanes that are known to have all mails from one number to another, and no others. Each batch
   * asks for the floors of all priorities, and its receipt usually empties the lane.
   */
  readonly #spans = new Map<number, Span>()
  #lane = 0
  #first = 0
  #bytes = 0

  constructor(database: Database) {
    this.#database = database
  }

  /** Adds a mail after all others of its lane. */
  add(lane: number, mail: Mail): void {
    const span = this.#spans.get(lane)
    if (span !== undefined && (span.first === undefined || span.last + 1 === mail.sequence)) {
      span.first ??= mail.sequence
      span.last = mail.sequence
    } else this.#spans.delete(lane)
    const isNext = lane === this.#lane && mail.sequence === this.#first + this.#pack.messages
    if (!isNext || !this.#pack.add(mail)) {
      this.write()
      this.#lane = lane
      this.#first = mail.sequence
      this.#pack.add(mail)
    }
    this.#bytes += mail.payload.length
  }

  /** Replaces the mail with the same number, if there is one. */
  replace(lane: number, mail: Mail): void {
    this.remove(lane, mail.sequence, mail.sequence)
    this.add(lane, mail)
    this.write()
  }

  /** Writes added mails to the table, at the latest at the end of a transaction. */
  write(): void {
    const { messages } = this.#pack
    if (messages === 0) return
    const body = this.#pack.take()
    const last = this.#first + messages - 1
    const values = [this.#lane, last, body, checksumOf(body), this.#bytes, messages]
    this.#bytes = 0
    this.#database.run('INSERT INTO outbox VALUES (?, ?, ?, ?, ?, ?)', values)
  }

  remove(lane: number, from: number, to: number): void {
    if (lane === this.#lane && to >= this.#first) this.write()
    const span = this.#spans.get(lane)
    if (span !== undefined && (span.first === undefined || (from <= span.first && span.last <= to)))
      span.first = undefined
    else {
      this.#spans.delete(lane)
      this.#split(lane, from, { from, to })
      if (to > from) this.#split(lane, to, { from, to })
    }
    const range = [lane, from, to]
    this.#database.run('DELETE FROM outbox WHERE lane = ? AND sequence BETWEEN ? AND ?', range)
    // This notes a lane that has become empty.
    this.floor(lane)
  }

  /** Returns the lowest number, or undefined if no mail is waiting. */
  floor(lane: number): number | undefined {
    const span = this.#spans.get(lane)
    if (span !== undefined) return span.first
    const [row] = this.#database.rows(
      'SELECT sequence - messages + 1 FROM outbox WHERE lane = ? ORDER BY sequence LIMIT 1',
      [lane],
    )
    if (row !== undefined) return Number(row[0])
    if (lane === this.#lane && this.#pack.messages > 0) return this.#first
    if (this.#spans.size >= lanesCached) this.#spans.clear()
    this.#spans.set(lane, { first: undefined, last: 0 })
    return undefined
  }

  /** Yields mails of a lane from one number up to another, in order, without those that have not been written yet. */
  *mails(lane: number, from: number, to: number): Generator<Mail> {
    const rows = this.#database.iterate(
      'SELECT mail, checksum FROM outbox WHERE lane = ? AND sequence >= ? ORDER BY sequence',
      [lane, from],
    )
    for (const [body] of rows)
      for (const mail of unpack(this.#database, body)) {
        if (mail.sequence > to) return
        if (mail.sequence >= from) yield mail
      }
  }

  /** Returns messages and bytes by lane, without mails that have not been written yet. */
  uses(): ReadonlyMap<number, readonly [number, number]> {
    const uses = this.#database.rows(
      'SELECT lane, sum(messages), sum(bytes) FROM outbox GROUP BY lane',
    )
    return new Map(uses.map((use) => [Number(use[0]), [Number(use[1]), Number(use[2])]]))
  }

  /** Returns the numbers of empty mails by lane. */
  standIns(): ReadonlyMap<number, readonly number[]> {
    const rows = this.#database.rows(
      `SELECT lane, sequence FROM outbox WHERE ${isStandIn} ORDER BY lane, sequence`,
    )
    const lanes = Map.groupBy(rows, ([lane]) => Number(lane))
    return new Map([...lanes].map(([lane, found]) => [lane, found.map(([, at]) => Number(at))]))
  }

  /** Splits the row with a number if it extends beyond a range. The mails outside of the range get other rows. */
  #split(lane: number, at: number, { from, to }: { from: number; to: number }): void {
    const [row] = this.#database.rows(
      'SELECT sequence, messages FROM outbox WHERE lane = ? AND sequence >= ? ORDER BY sequence LIMIT 1',
      [lane, at],
    )
    if (row === undefined) return
    const [last, messages] = row.map(Number) as [number, number]
    const first = last - messages + 1
    if (first > at || (first >= from && last <= to)) return
    const position = [lane, last]
    const [found] = this.#database.rows(
      'SELECT mail, checksum FROM outbox WHERE lane = ? AND sequence = ?',
      position,
    )
    const mails = unpack(this.#database, found?.[0])
    const kept = mails.filter(({ sequence }) => sequence < from || sequence > to)
    // If mails left one by one, the rest of the row would be written again each time.
    const isTogether = kept.length <= mails.length * keptShareMax
    this.#database.run('DELETE FROM outbox WHERE lane = ? AND sequence = ?', position)
    this.write()
    for (const mail of kept) {
      this.add(lane, mail)
      if (!isTogether) this.write()
    }
    this.write()
  }
}

const keptShareMax = 0.75

export function priorityOf(lane: number): Mail['priority'] {
  return mailPriorities[lane % 4] as Mail['priority']
}
