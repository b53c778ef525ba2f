// The next number of each lane of the outbox. It stays on the disk for good, because a recipient
// takes a number only once. Only lanes that were used lately are in memory.

import type { Mail } from '@myelin/fabric'
import type { Database } from '@myelin/storage'
import { RecentMails } from './recent-mails.ts'

export interface Lane {
  readonly number: number
  next: number
  /** Everything up to this number survives a crash. */
  durable: number
  readonly recent: RecentMails<Mail>
}

/** How many more lanes are held in memory before those are forgotten that the disk has. */
export const lanesCached = 2048

export class LaneRows {
  readonly #database: Database
  readonly #lanes = new Map<number, Lane>()
  readonly #changed = new Set<Lane>()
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
    const lane = { number, next, durable: next, recent: new RecentMails<Mail>(next - 1) }
    this.#lanes.set(number, lane)
    return lane
  }

  advance(lane: Lane, next: number): void {
    lane.next = next
    this.#changed.add(lane)
  }

  /** Returns the number of each written lane, and its next number. */
  all(): (readonly [number, number])[] {
    const rows = this.#database.rows('SELECT lane, next FROM lane')
    return rows.map(([number, next]) => [Number(number), Number(next)])
  }

  write(): void {
    for (const { number, next } of this.#changed)
      this.#database.run('INSERT OR REPLACE INTO lane VALUES (?, ?)', [number, next])
  }

  /** Call this at a commit, and the result when that is durable. */
  committed(): () => void {
    const lanes = [...this.#changed].map((lane) => [lane, lane.next] as const)
    this.#changed.clear()
    return () => {
      for (const [lane, next] of lanes) lane.durable = next
    }
  }

  #sweep(): void {
    for (const { number, next, durable } of this.#lanes.values())
      if (durable === next) this.#lanes.delete(number)
    this.#sweepSize = 2 * this.#lanes.size + lanesCached
  }
}
