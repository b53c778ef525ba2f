// The next number of each lane of the outbox. It stays on the disk for good, because a recipient
// takes a number only once. Only lanes that were used lately are in memory.
//
// A lane whose sender awaits its mails before it sends the next ones reserves numbers for those: its
// row counts them as used, and a note says how many they are. The mails that get these numbers may
// leave while they are being synced, because no other mails get the numbers after a power failure.

import type { Database } from '@myelin/storage'
import type { Mail } from '../mailbox/ports.ts'
import { putNote } from './note-rows.ts'
import { RecentMails } from './recent-mails.ts'

export interface Lane {
  readonly number: number
  next: number
  /** Mail below this number is in a transaction that has ended. */
  committed: number
  /** Mail below this number survives a crash. */
  durable: number
  /** No crash gives a number below this one to another mail. */
  spent: number
  /** Mail below this number may leave. */
  sendable: number
  /** The number that was confirmed last. */
  confirmed: number | undefined
  /** Whether its newest mail could have stayed unwritten, given a reserved number. */
  isLazy: boolean
  readonly recent: RecentMails<Mail>
}

/** How many more lanes are held in memory before those are forgotten that the disk has. */
export const lanesCached = 2048
/** The most numbers that one lane reserves. */
export const numbersReservedMax = 256
/** One of so many mails is written to renew the numbers, if the others stay unwritten. */
export const lazyNumbersReserved = 64
/** Lanes that have reserved numbers stay in memory. */
const lanesReservingMax = 256
/** The key of the note of such a lane, before its number. */
export const reservedPrefix = 'reserved/'

export class LaneRows {
  readonly #database: Database
  readonly #lanes = new Map<number, Lane>()
  readonly #changed = new Set<Lane>()
  readonly #reserving = new Map<Lane, number>()
  /** The lanes whose mail got reserved numbers in the last commit. */
  #early: readonly Lane[] = []
  #sweepSize = lanesCached

  constructor(database: Database) {
    this.#database = database
  }

  take(number: number): Lane {
    const known = this.#lanes.get(number)
    if (known !== undefined) return known
    if (this.#lanes.size >= this.#sweepSize) this.#sweep()
    const [row] = this.#database.rows('SELECT next FROM lane WHERE lane = ?', [number])
    const next = Number(row?.[0] ?? 1)
    const lane: Lane = {
      number,
      next,
      committed: next,
      durable: next,
      spent: next,
      sendable: next,
      confirmed: undefined,
      isLazy: false,
      recent: new RecentMails<Mail>(next - 1),
    }
    this.#lanes.set(number, lane)
    return lane
  }

  advance(lane: Lane, next: number): void {
    lane.next = next
    this.#changed.add(lane)
  }

  /**
   * Gives a reserved number to a mail that is not written. Returns false for the last one, whose mail
   * has to be written to reserve more.
   */
  takeReserved(lane: Lane, sequence: number): boolean {
    lane.isLazy = true
    if (sequence !== lane.next || sequence + 1 >= lane.spent || this.#changed.has(lane))
      return false
    lane.next += 1
    return true
  }

  /** Call this when a mail was confirmed without having been written. */
  skip(lane: Lane): void {
    lane.confirmed = lane.next - 1
    lane.committed = lane.durable = lane.sendable = lane.next
  }

  /** Returns the number of each written lane, and its next number. */
  all(): (readonly [number, number])[] {
    return this.#database.rows('SELECT lane, next FROM lane').map((row) => {
      const [number, next] = row.map(Number) as [number, number]
      return [number, this.#lanes.get(number)?.next ?? next]
    })
  }

  write(mayReserve: boolean): void {
    for (const lane of this.#changed) {
      this.#reserve(lane, mayReserve ? numbersToReserve(lane) : 0)
      const values = [lane.number, this.#writtenNext(lane)]
      this.#database.run('INSERT OR REPLACE INTO lane VALUES (?, ?)', values)
    }
  }

  /**
   * Lets the next `write` give all reserved numbers back, and returns whether there are any. No mail
   * may leave early after this.
   */
  release(): boolean {
    for (const lane of this.#lanes.values()) lane.confirmed = undefined
    for (const lane of this.#reserving.keys()) this.#changed.add(lane)
    return this.#reserving.size > 0
  }

  /** Call this before a sync. Returns the lanes whose new mail may leave now. */
  sendEarly(): readonly Lane[] {
    for (const lane of this.#early) lane.sendable = lane.committed
    return this.#early
  }

  /** Call this at a commit, and the result when that is durable. */
  committed(): () => void {
    this.#early = [...this.#changed].filter(({ next, spent }) => next <= spent)
    const lanes = [...this.#changed].map((lane) => {
      const spent = this.#writtenNext(lane)
      lane.committed = lane.next
      lane.isLazy = false
      // Numbers that are given back may be free on the disk before the sync.
      lane.spent = Math.min(lane.spent, spent)
      return { lane, next: lane.next, spent }
    })
    this.#changed.clear()
    return () => {
      for (const { lane, next, spent } of lanes) {
        lane.durable = next
        lane.sendable = next
        lane.spent = spent
      }
    }
  }

  #writtenNext(lane: Lane): number {
    return lane.next + (this.#reserving.get(lane) ?? 0)
  }

  #reserve(lane: Lane, count: number): void {
    const before = this.#reserving.get(lane) ?? 0
    if (count === before) return
    const key = `${reservedPrefix}${lane.number}`
    if (count === 0) {
      putNote(this.#database, key, undefined)
      this.#reserving.delete(lane)
    } else if (before > 0 || this.#reserving.size < lanesReservingMax) {
      putNote(this.#database, key, String(count))
      this.#reserving.set(lane, count)
    }
  }

  #sweep(): void {
    for (const { number, next, durable, spent } of this.#lanes.values())
      if (durable === next && spent === next) this.#lanes.delete(number)
    this.#sweepSize = 2 * this.#lanes.size + lanesCached
  }
}

/** Expects as many mails as the open transaction has, if all earlier ones are confirmed. */
function numbersToReserve({ next, committed, confirmed, isLazy }: Lane): number {
  const added = next - committed
  if (confirmed !== committed - 1 || added > numbersReservedMax) return 0
  if (isLazy && added === 1) return lazyNumbersReserved
  // A power of two leaves room for a few more, and seldom changes the note.
  return 2 ** Math.ceil(Math.log2(added))
}
