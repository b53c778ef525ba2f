// How much slower this machine is, right now, than two idle cores of the kind on which times.json was recorded. All time
// limits of the tests are multiplied by it.

import { availableParallelism, loadavg } from 'node:os'

/** The tests alone keep about this many threads ready to run on each core. */
const ownLoadPerCore = 2.5
/** Times differ by this factor on one machine. */
const usualSpread = 1.5
const samplesMax = 9
const tickMs = 250

export class Pace {
  readonly #least = Number(process.env.TEST_SLOWNESS) || 1
  readonly #ratios: number[] = [1, 1]

  get slowness(): number {
    const sorted = this.#ratios.toSorted((one, other) => one - other)
    const byTimes = (sorted[sorted.length >> 1] ?? 1) / usualSpread
    const byLoad = (loadavg()[0] ?? 0) / availableParallelism() / ownLoadPerCore
    return Math.max(this.#least, byTimes, byLoad)
  }

  /** Short work says little, since starting a process is most of it. */
  learn(expectedMs: number, tookMs: number): void {
    if (expectedMs < 2_000) return
    this.#ratios.push(tookMs / expectedMs)
    if (this.#ratios.length > samplesMax) this.#ratios.shift()
  }
}

/** A time limit whose clock runs slower while the machine does. */
export class Watchdog implements Disposable {
  readonly #timer: NodeJS.Timeout
  #leftMs = Number.POSITIVE_INFINITY
  #sinceMs = 0

  constructor(pace: Pace, onOver: (afterMs: number) => void) {
    // Ticks are counted, so a machine that was suspended has used no time.
    this.#timer = setInterval(() => {
      this.#leftMs -= tickMs / pace.slowness
      if (this.#leftMs > 0) return
      clearInterval(this.#timer)
      onOver(performance.now() - this.#sinceMs)
    }, tickMs)
  }

  allow(ms: number): void {
    this.#leftMs = ms
    this.#sinceMs = performance.now()
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
  }
}
