// An agent that has just started may have an old revocation list or none, so the first answer of the
// authority is worth a short wait.

import { type Clock, sleep } from '@myelin/base'
import { authorityMs } from './limits.ts'

interface Lists {
  /** The addresses of the lists that the agent needs, with what it has fetched there. */
  readonly documents: ReadonlyMap<string, Uint8Array | undefined>
}

export class ListWait {
  readonly #clock: Clock
  readonly #lists: Lists
  readonly #followedMs = new Map<string, number>()

  constructor(clock: Clock, lists: Lists) {
    this.#clock = clock
    this.#lists = lists
  }

  /** The wait for a list counts from the first call that finds it. */
  begin(): void {
    for (const url of this.#lists.documents.keys())
      if (!this.#followedMs.has(url)) this.#followedMs.set(url, this.#clock.monotonicMs())
  }

  /** Resolves when each list has arrived, or its time is over. */
  async fetched(): Promise<void> {
    const [clock, lists] = [this.#clock, this.#lists]
    this.begin()
    for (const url of lists.documents.keys()) {
      const endMs = (this.#followedMs.get(url) ?? clock.monotonicMs()) + authorityMs
      while (lists.documents.get(url) === undefined && clock.monotonicMs() < endMs)
        await sleep(clock, 10)
    }
  }
}
