// The jobs whose cards have just left "Needs you", so that open pages can say what has become of them.

import type { ViewCard, ViewOutcomes, ViewRequest } from '@myelin/feature'
import type { JobStatus } from '../../backend.ts'
import { jobIdPattern } from '../../job-rules.ts'
import type { JobWatch } from './job-watch.ts'
import type { Location } from './locations.ts'
import { deadOutcome, waitOutcomes } from './outcomes.ts'

interface Store {
  readonly location: Location
  job(job: JobStatus): Promise<JobWatch>
}

/** Longer than a page keeps a card that has left. */
const rememberedMs = 15_000

export class LeftCards {
  /** When each card was last listed, by its key, which begins with the id of its job. */
  readonly #listedMs = new Map<string, number>()

  /** Call it with the cards of each look. */
  async outcomes(
    store: Store,
    cards: readonly ViewCard[],
    nameOf: ViewRequest['nameOf'],
  ): Promise<ViewOutcomes> {
    const nowMs = store.location.nowMs()
    for (const [key, atMs] of this.#listedMs)
      if (nowMs - atMs > rememberedMs) this.#listedMs.delete(key)
    const listed = new Set(cards.map(({ key }) => key))
    const left = [...this.#listedMs.keys()].filter((key) => !listed.has(key))
    const reading = left.map(async (key) => {
      const [id = '', wait] = key.split(' ')
      if (!jobIdPattern.test(id)) return []
      const job = await store.location.find(id)
      if (job === undefined || wait === undefined) return [[key, deadOutcome(job)]]
      const { value } = await (await store.job(job)).journal(job, { isCached: true })
      return [[key, waitOutcomes(job, value?.history ?? [], nameOf)[key]]]
    })
    for (const key of listed) this.#listedMs.set(key, nowMs)
    const outcomes = (await Promise.all(reading)).flat()
    return Object.fromEntries(outcomes.filter(([, outcome]) => outcome !== undefined))
  }
}
