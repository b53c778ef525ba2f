// What the dashboard remembers of one store between its looks.

import { RecentMap } from '@myelin/base'
import type { JobStatus } from '../../backend.ts'
import { AskingSearch } from './asking-search.ts'
import { JobWatch } from './job-watch.ts'
import type { Place } from './places.ts'
import { QueueHistory } from './queue-history.ts'

const jobsMax = 100

export class StoreWatch {
  readonly place: Place
  readonly asking = new AskingSearch()
  readonly history = new QueueHistory()
  readonly #jobs = new RecentMap<string, JobWatch>(jobsMax)

  constructor(place: Place) {
    this.place = place
  }

  /** A later job with the same idempotency key has the same id. */
  async job({ id, queue, createdMs }: JobStatus): Promise<JobWatch> {
    const parts = await this.place.partsOf(id)
    return this.#jobs.take(`${id} ${createdMs}`, () => new JobWatch({ ...parts, queue }))
  }
}
