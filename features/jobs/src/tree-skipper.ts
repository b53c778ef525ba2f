// A worker with `skipsTime` asks its backends to skip the time of the trees in which it has run a job.

import { type Clock, sleep } from '@myelin/base'
import type { Lease } from './backend.ts'
import { isPassing } from './holds.ts'
import { treeLookMs } from './limits.ts'

export class TreeSkipper {
  readonly #clock: Clock
  readonly #roots = new Set<string>()
  /** Counts the runs that have ended, after which a tree may have become idle. */
  #ends = 0
  #isClosed = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Call it when a run of a job with a parent or children has ended. It never rejects. */
  async follow({ skipTree }: Lease): Promise<void> {
    this.#ends += 1
    const root = await skipTree?.().catch(() => undefined)
    if (root === undefined || this.#roots.has(root)) return
    this.#roots.add(root)
    const look = () => skipTree?.().catch((error) => (isPassing(error) ? root : undefined))
    let pauseMs: number = treeLookMs.first
    do {
      const ends = this.#ends
      await sleep(this.#clock, pauseMs)
      pauseMs = ends === this.#ends ? Math.min(2 * pauseMs, treeLookMs.max) : treeLookMs.first
    } while (!this.#isClosed && (await look()) === root)
    this.#roots.delete(root)
  }

  close(): void {
    this.#isClosed = true
  }
}
