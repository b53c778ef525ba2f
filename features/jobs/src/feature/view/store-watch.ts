// What the dashboard remembers of one store between its looks.

import { type Clock, RecentMap } from '@myelin/base'
import { isEnd, type JobStatus } from '../../backend.ts'
import { AwakeSearch } from './awake-search.ts'
import { JobWatch } from './job-watch.ts'
import { LeftCards } from './left-cards.ts'
import type { Location, ShownQueue } from './locations.ts'
import { QueueHistory } from './queue-history.ts'
import { Readings } from './readings.ts'
import { SearchResults } from './search-results.ts'
import { SleepingSearch, sleepsForMessage } from './sleeping-search.ts'

const jobsMax = 200

export class StoreWatch {
  readonly location: Location
  readonly history = new QueueHistory()
  readonly leftCards = new LeftCards()
  readonly readings: Readings
  readonly searches: SearchResults
  readonly #sleeping: SleepingSearch
  readonly #awake: AwakeSearch
  readonly #jobs = new RecentMap<string, JobWatch>(jobsMax)
  #searching: Promise<void> | undefined

  constructor(location: Location, clock: Clock) {
    this.location = location
    this.readings = new Readings(clock)
    this.searches = new SearchResults(clock)
    this.#sleeping = new SleepingSearch(location, clock)
    this.#awake = new AwakeSearch({
      location,
      nowMs: () => clock.wallMs(),
      hasQuestion: async (job) => {
        const { value } = await (await this.job(job)).journal(job)
        return value?.isCurrent
          ? value.waits.some(({ question }) => question !== undefined)
          : undefined
      },
    })
  }

  /** A later job with the same idempotency key has the same id. */
  async job({ id, queue, createdMs }: JobStatus): Promise<JobWatch> {
    const parts = await this.location.partsOf(id)
    return this.#jobs.take(`${id} ${createdMs}`, () => new JobWatch({ ...parts, queue }))
  }

  /** The jobs that wait for a message, the oldest first, and the number of delayed jobs that are yet to be searched. */
  async asking(
    queues: readonly ShownQueue[],
  ): Promise<{ found: readonly JobStatus[]; unmet: number }> {
    this.#searching ??= this.#search(queues).finally(() => {
      this.#searching = undefined
    })
    await this.#searching
    const all = new Map([...this.#awake.found, ...this.#sleeping.found].map((job) => [job.id, job]))
    const found = [...all.values()].sort(
      (a, b) => a.createdMs - b.createdMs || (a.id < b.id ? -1 : 1),
    )
    return { found, unmet: this.#sleeping.unmet }
  }

  /** Reads these again, since a search may have met them long ago. It leaves out those that have ended. */
  async confirm(jobs: readonly JobStatus[]): Promise<readonly JobStatus[]> {
    const reading = jobs.map(async (known) => {
      const job = await this.location.find(known.id)
      if (job !== undefined && sleepsForMessage(job)) return [job]
      const hasSlept = this.#sleeping.forget(known)
      if (job === undefined || isEnd(job.state)) {
        this.#awake.forget(known.id)
        return []
      }
      if (hasSlept) this.#awake.woke(job)
      return [job]
    })
    return (await Promise.all(reading)).flat()
  }

  async #search(queues: readonly ShownQueue[]): Promise<void> {
    const before = this.#sleeping.found
    await this.#sleeping.look(queues)
    const asleep = new Set(this.#sleeping.found.map(({ id }) => id))
    // No more jobs can have woken than a queue has that wait or run.
    const room = new Map(queues.map(({ queue, waiting, running }) => [queue, waiting + running]))
    for (const [queue, jobs] of Map.groupBy(
      before.filter(({ id }) => !asleep.has(id)),
      (job) => job.queue,
    ))
      for (const job of jobs.slice(0, room.get(queue) ?? 0)) this.#awake.woke(job)
    await this.#awake.look(queues)
  }
}
