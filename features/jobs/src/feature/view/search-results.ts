// The results of the searches that pages show. A page does not wait for a slow search, and an open page does not repeat it at each look.

import { type Clock, RecentMap } from '@myelin/base'
import { beingRead, type Reading, Readings } from './readings.ts'

interface Search {
  readonly readings: Readings
  /** Counts the searches that have been asked for. */
  round: number
  /** When the last one has ended, and when the next may begin. */
  endMs: number
  againMs: number
}

const searchesMax = 16
/** A search is repeated after this many times as long as it took, so that it takes a twentieth of the store's time. */
const restFactor = 20
const restMsMax = 15_000
/** A result is not shown after this time, even if the next is still being read. */
const ageMsMax = 2 * restMsMax

export class SearchResults {
  readonly #clock: Clock
  #searches = new RecentMap<string, Search>(searchesMax)

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Call this after a change, which the next look has to show. */
  forget(): void {
    this.#searches = new RecentMap(searchesMax)
  }

  /** `key` names all conditions of the search. */
  async of<Value>(key: string, read: () => Promise<Value>): Promise<Reading<Value>> {
    const clock = this.#clock
    const search = this.#searches.take(key, () => ({
      readings: new Readings(clock),
      round: 0,
      endMs: -Infinity,
      againMs: -Infinity,
    }))
    if (clock.monotonicMs() >= search.againMs) search.round += 1
    const reading = await search.readings.of('search', String(search.round), async () => {
      const startMs = clock.monotonicMs()
      search.againMs = Infinity
      try {
        return await read()
      } finally {
        search.endMs = clock.monotonicMs()
        search.againMs = search.endMs + Math.min(restMsMax, restFactor * (search.endMs - startMs))
      }
    })
    return clock.monotonicMs() - search.endMs > ageMsMax ? beingRead : reading
  }
}
