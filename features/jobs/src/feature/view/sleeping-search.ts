// Finds the jobs of one store that sleep until a message comes. No store lists them, so it goes through the delayed jobs: through
// few in each look, and through many a page at a time.

import type { Clock } from '@myelin/base'
import type { JobStatus } from '../../backend.ts'
import { hasCode } from '../../errors.ts'
import { listedMax } from '../../limits.ts'
import type { Location, ShownQueue } from './locations.ts'

interface Pass {
  /** Where the pass goes on. Undefined at its start. */
  before: string | undefined
  found: Map<string, JobStatus>
  /** Those that this pass has met. */
  seen: Set<string>
  /** The delayed jobs that no pass has met yet. */
  unmet: number
  /** The delayed jobs at its last turn. */
  count: number
  turn: number
}

const queuesInLookMax = 20
const pageLength = 250
const newestLength = 25
/** Until all have been met once, a look reads this many long pages of a queue. */
const firstPagesMax = 4
/** After a longer time without a look, as when no page was open, all jobs count as unmet again. */
const pauseMsMax = 30_000

export class SleepingSearch {
  readonly #location: Location
  readonly #clock: Clock
  readonly #passes = new Map<string, Pass>()
  #turn = 0
  #lookedMs = -Infinity

  constructor(location: Location, clock: Clock) {
    this.#location = location
    this.#clock = clock
  }

  /** A job may have woken since it was met. */
  get found(): readonly JobStatus[] {
    return [...this.#passes.values()].flatMap(({ found }) => [...found.values()])
  }

  get unmet(): number {
    return [...this.#passes.values()].reduce((sum, { unmet }) => sum + unmet, 0)
  }

  /** Returns false if it had not found this job. */
  forget({ id, queue }: JobStatus): boolean {
    return this.#passes.get(queue)?.found.delete(id) === true
  }

  /** Looks must not overlap. */
  async look(queues: readonly ShownQueue[]): Promise<void> {
    const hasPaused = this.#clock.wallMs() - this.#lookedMs > pauseMsMax
    const counts = new Map(
      queues.flatMap(({ queue, delayed }) => (delayed ? [[queue, delayed]] : [])),
    )
    for (const queue of this.#passes.keys()) if (!counts.has(queue)) this.#passes.delete(queue)
    for (const [queue, count] of counts) {
      const known = this.#passes.get(queue)
      if (known !== undefined && !hasPaused && count - known.count < listedMax - newestLength)
        continue
      const found = known?.found ?? new Map()
      this.#passes.set(queue, {
        before: undefined,
        found,
        seen: new Set(),
        unmet: count,
        count,
        turn: 0,
      })
    }
    const due = [...this.#passes].sort(([, a], [, b]) => a.turn - b.turn).slice(0, queuesInLookMax)
    const ends = await Promise.allSettled(
      due.map(([queue, pass]) => this.#advance(queue, pass, counts.get(queue) ?? 0)),
    )
    for (const end of ends) if (end.status === 'rejected') throw end.reason
    this.#lookedMs = this.#clock.wallMs()
  }

  async #advance(queue: string, pass: Pass, count: number): Promise<void> {
    const location = this.#location
    pass.turn = ++this.#turn
    const meet = async (limit: number, before?: string): Promise<readonly JobStatus[]> => {
      const jobs = await location.list({ queue, state: 'delayed', limit, before })
      for (const job of jobs.filter(sleepsForMessage)) {
        pass.found.set(job.id, job)
        pass.seen.add(job.id)
      }
      return jobs
    }
    const growth = Math.max(0, count - pass.count)
    if (pass.before !== undefined || newestLength + growth > pageLength)
      await meet(newestLength + growth)
    pass.count = count
    const [limit, pages] = pass.unmet > 0 ? [listedMax, firstPagesMax] : [pageLength, 1]
    for (let page = 0; page < pages; page += 1) {
      const { before } = pass
      // If that job has gone, the pass begins again.
      const jobs = await meet(limit, before).catch((error) =>
        before && hasCode(error, 'JOB_UNKNOWN') ? undefined : Promise.reject(error),
      )
      pass.before = jobs?.length === limit ? jobs.at(-1)?.id : undefined
      if (jobs === undefined) return
      pass.unmet = pass.unmet > 0 && pass.before !== undefined ? Math.max(1, pass.unmet - limit) : 0
      if (pass.before !== undefined) continue
      pass.found = new Map([...pass.found].filter(([id]) => pass.seen.has(id)))
      pass.seen = new Set()
      return
    }
  }
}

export function sleepsForMessage({ sleep }: JobStatus): boolean {
  return (sleep?.messages.length ?? 0) > 0
}
