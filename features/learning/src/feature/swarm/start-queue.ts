// Starts many processes a few at a time. If all of them started at once, each would take longer than
// the others wait for it.

import { availableParallelism } from 'node:os'

const startsPerCore = 4
const startsMin = 8

export class StartQueue {
  readonly #waiting: (() => void)[] = []
  readonly #max: number
  #starting = 0

  constructor(max = Math.max(startsMin, startsPerCore * availableParallelism())) {
    this.#max = max
  }

  /** Calls `start` as soon as there is room. Call `settled` when the process has started, or has ended. */
  add(start: () => void): void {
    this.#waiting.push(start)
    this.#next()
  }

  settled(): void {
    this.#starting -= 1
    this.#next()
  }

  /** Nothing that waits will start. */
  clear(): void {
    this.#waiting.length = 0
  }

  #next(): void {
    while (this.#starting < this.#max) {
      const start = this.#waiting.shift()
      if (start === undefined) return
      this.#starting += 1
      start()
    }
  }
}
