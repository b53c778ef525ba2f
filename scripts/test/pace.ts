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

/** Time limits, each for a key, whose clock runs slower while the machine does. It barks once. */
export class Watchdog<Key> implements Disposable {
  readonly #timer: NodeJS.Timeout
  readonly #limits = new Map<Key, { leftMs: number; readonly sinceMs: number }>()

  constructor(pace: Pace, onOver: (key: Key, afterMs: number) => void) {
    // Ticks are counted, so a machine that was suspended has used no time.
    this.#timer = setInterval(() => {
      const usedMs = tickMs / pace.slowness
      for (const [key, limit] of this.#limits) {
        limit.leftMs -= usedMs
        if (limit.leftMs > 0) continue
        clearInterval(this.#timer)
        return onOver(key, performance.now() - limit.sinceMs)
      }
    }, tickMs)
  }

  allow(key: Key, ms: number): void {
    this.#limits.set(key, { leftMs: ms, sinceMs: performance.now() })
  }

  release(key: Key): void {
    this.#limits.delete(key)
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
  }
}
