// Finds the jobs of one store that sleep until a message comes. No store lists them, so it goes through the delayed jobs: through
// few in each look, and through many a page at a time.

import type { JobStatus } from '../../backend.ts'
import { hasCode } from '../../errors.ts'
import { listedMax } from '../../limits.ts'
import type { Place, ShownQueue } from './places.ts'

interface Pass {
  /** Where the pass goes on. Undefined at its start. */
  before: string | undefined
  found: Map<string, JobStatus>
  /** Those that this pass has met. */
  seen: Set<string>
  /** The delayed jobs that no pass has met yet. */
  unmet: number
  turn: number
}

const queuesInLookMax = 20
const pageLength = 250
const newestLength = 25
/** Until all have been met once, a look reads this many long pages of a queue. */
const firstPagesMax = 4

export class AskingSearch {
  readonly #passes = new Map<string, Pass>()
  #turn = 0
  #looking: Promise<void> | undefined

  /** The oldest first. A job may have woken since it was met. */
  get found(): readonly JobStatus[] {
    const all = [...this.#passes.values()].flatMap(({ found }) => [...found.values()])
    return all.sort((a, b) => a.createdMs - b.createdMs || (a.id < b.id ? -1 : 1))
  }

  get unmet(): number {
    return [...this.#passes.values()].reduce((sum, { unmet }) => sum + unmet, 0)
  }

  look(place: Place, queues: readonly ShownQueue[]): Promise<void> {
    this.#looking ??= this.#look(place, queues).finally(() => {
      this.#looking = undefined
    })
    return this.#looking
  }

  /** Reads these again, and resolves with those that still wait. */
  async confirm(place: Place, jobs: readonly JobStatus[]): Promise<readonly JobStatus[]> {
    const reading = jobs.map(async ({ id, queue }) => {
      const job = await place
        .status(id)
        .catch((error) => (hasCode(error, 'JOB_UNKNOWN') ? undefined : Promise.reject(error)))
      if (job !== undefined && isAsking(job)) return [job]
      this.#passes.get(queue)?.found.delete(id)
      return []
    })
    return (await Promise.all(reading)).flat()
  }

  async #look(place: Place, queues: readonly ShownQueue[]): Promise<void> {
    const counts = new Map(
      queues.flatMap(({ queue, delayed }) => (delayed ? [[queue, delayed]] : [])),
    )
    for (const queue of this.#passes.keys()) if (!counts.has(queue)) this.#passes.delete(queue)
    for (const [queue, unmet] of counts)
      if (!this.#passes.has(queue))
        this.#passes.set(queue, {
          before: undefined,
          found: new Map(),
          seen: new Set(),
          unmet,
          turn: 0,
        })
    const due = [...this.#passes].sort(([, a], [, b]) => a.turn - b.turn).slice(0, queuesInLookMax)
    const ends = await Promise.allSettled(
      due.map(([queue, pass]) => this.#advance(place, queue, pass)),
    )
    for (const end of ends) if (end.status === 'rejected') throw end.reason
  }

  async #advance(place: Place, queue: string, pass: Pass): Promise<void> {
    pass.turn = ++this.#turn
    const meet = async (limit: number, before?: string): Promise<readonly JobStatus[]> => {
      const jobs = await place.list({ queue, state: 'delayed', limit, before })
      for (const job of jobs.filter(isAsking)) {
        pass.found.set(job.id, job)
        pass.seen.add(job.id)
      }
      return jobs
    }
    if (pass.before !== undefined) await meet(newestLength)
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

function isAsking({ sleep }: JobStatus): boolean {
  return (sleep?.messages.length ?? 0) > 0
}
