// The jobs of each ordering key in a broker, as a list of places. Only the job in the first place may start.
//
// A place names one round of one job. It is removed only when that round is over, which is for good, so
// an agent that is slow or repeats a change never lets a second job start.

import { isEnd, type JobOrder } from '../backend.ts'
import { jobError } from '../errors.ts'
import { orderingId } from '../job-rules.ts'
import { type JobEntry, orderingTask } from '../keeper/job-entry.ts'
import { listOf, text } from '../rpc/fields.ts'
import { orderedJobsMax } from './limits.ts'
import type { Found, RecordStore } from './record-store.ts'
import { Registers } from './registers.ts'

export class BrokerOrdering {
  readonly #records: RecordStore
  readonly #lists: Registers<readonly string[]>

  constructor(records: RecordStore) {
    this.#records = records
    // Children, retries and submits at the same moment can exceed the bound.
    this.#lists = new Registers(records.link, 'list of a key', listOf(text(80), 2 ** 20))
  }

  /** Throws `JOB_FULL`, since each job rewrites the whole list. */
  async requireRoom({ id, queue, orderingKey = '' }: JobOrder): Promise<void> {
    const places = (await this.#lists.get(orderingId(queue, orderingKey))) ?? []
    if (places.length >= orderedJobsMax && !places.some((place) => idIn(place) === id))
      throw jobError(
        'JOB_FULL',
        `${orderedJobsMax} jobs with this ordering key have not ended; wait for some of them`,
      )
  }

  /** Adds the job to its list or removes it, and lets the first one start. */
  async followUp(found: Found): Promise<Found | undefined> {
    const job = found.record.entry
    const [task, key, place] = [orderingTask(job), job.journal?.ordering?.key, placeOf(job)]
    if (task === undefined || key === undefined) return found
    let places = await (task === 'join' ? this.#add(key, place) : this.#remove(key, place))
    while (places?.[0] !== undefined && !(await this.#unblock(places[0])))
      places = await this.#remove(key, places[0])
    return await this.#records.change(found, ({ states, entry }) => {
      if (placeOf(entry) === place && orderingTask(entry) === task)
        states.journals.place(entry, task === 'join' ? 'blocked' : 'left')
    })
  }

  #add(key: string, place: string): Promise<readonly string[] | undefined> {
    return this.#lists.change(key, (places = []) =>
      places.includes(place) ? places : [...places, place],
    )
  }

  #remove(key: string, place: string): Promise<readonly string[] | undefined> {
    return this.#lists.change(key, (places) => {
      if (!places?.includes(place)) return places
      return places.length === 1 ? undefined : places.filter((other) => other !== place)
    })
  }

  /** False if the round of that place is over. */
  async #unblock(place: string): Promise<boolean> {
    const records = this.#records
    const holds = (job: JobEntry): boolean => placeOf(job) === place && !isEnd(job.state)
    const found = await records.get(records.nameOf(idIn(place)))
    const after =
      found &&
      (await records.change(found, ({ states, entry }) => {
        if (holds(entry)) states.journals.place(entry, 'first')
      }))
    return after !== undefined && holds(after.record.entry)
  }
}

function placeOf({ id, seq, journal }: JobEntry): string {
  return `${id} ${seq} ${journal?.ordering?.round}`
}

function idIn(place: string): string {
  return place.slice(0, place.indexOf(' '))
}
