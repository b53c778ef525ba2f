// How many jobs each queue of a keeper has in each state. Memory has every queue with unfinished jobs,
// and as many of the others as fit into `queuesMax`. The rest are read from the file when they are needed.

import type { Database, Row } from '@myelin/storage'
import { type JobState, jobStates } from '../backend.ts'
import { queuesMax } from '../limits.ts'

export type Tally = Record<JobState, number>

export class QueueTallies {
  readonly #database: Database
  readonly #active = new Map<string, Tally>()
  /** Those whose jobs have all ended or gone, with the latest change last. */
  readonly #resting = new Map<string, Tally>()
  readonly #changed = new Set<string>()
  #isComplete = true

  constructor(database: Database) {
    this.#database = database
    const sql = 'SELECT * FROM tally ORDER BY waiting + delayed + running = 0 LIMIT ?'
    for (const [queue, ...counts] of database.rows(sql, [queuesMax + 1]))
      this.#file(String(queue), tallyOf(counts))
    this.#trim()
  }

  /** Whether `names` has all queues with jobs. */
  get isComplete(): boolean {
    return this.#isComplete
  }

  /** The queues with jobs that are in memory. */
  get names(): readonly string[] {
    const resting = [...this.#resting].filter(([, tally]) => !isEmpty(tally))
    return [...this.#active.keys(), ...resting.map(([queue]) => queue)]
  }

  isActive(queue: string): boolean {
    return this.#active.has(queue)
  }

  /** Whether the queue may get an unfinished job. */
  hasRoomFor(queue: string): boolean {
    return this.#active.size < queuesMax || this.#active.has(queue)
  }

  of(queue: string): Tally {
    const known = this.#active.get(queue) ?? this.#resting.get(queue)
    if (known !== undefined || this.#isComplete) return known ?? tallyOf([])
    const [row = []] = this.#database.rows('SELECT * FROM tally WHERE queue = ?', [queue])
    return tallyOf(row.slice(1))
  }

  count(queue: string, state: JobState, by: number): void {
    const tally = this.of(queue)
    tally[state] += by
    this.#file(queue, tally)
    this.#changed.add(queue)
  }

  /** Call it in the transaction that has the changes. */
  write(): void {
    for (const queue of this.#changed) {
      const tally = this.of(queue)
      if (isEmpty(tally)) {
        this.#database.run('DELETE FROM tally WHERE queue = ?', [queue])
        this.#resting.delete(queue)
      } else {
        const counts = jobStates.map((state) => tally[state])
        this.#database.run('REPLACE INTO tally VALUES (?, ?, ?, ?, ?, ?, ?)', [queue, ...counts])
      }
    }
    this.#changed.clear()
    this.#trim()
  }

  #file(queue: string, tally: Tally): void {
    this.#resting.delete(queue)
    if (tally.waiting + tally.delayed + tally.running > 0) this.#active.set(queue, tally)
    else {
      this.#active.delete(queue)
      this.#resting.set(queue, tally)
    }
  }

  #trim(): void {
    for (const queue of this.#resting.keys()) {
      if (this.#active.size + this.#resting.size <= queuesMax) return
      this.#resting.delete(queue)
      this.#isComplete = false
    }
  }
}

function isEmpty(tally: Tally): boolean {
  return jobStates.every((state) => tally[state] === 0)
}

export function tallyOf(counts: Row): Tally {
  return Object.fromEntries(jobStates.map((state, i) => [state, Number(counts[i] ?? 0)])) as Tally
}
