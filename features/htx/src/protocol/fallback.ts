// What a client does when UDP does not get through (HTX 1.1 §5.6). Calling the same site over TCP right
// away would link the two attempts, so it waits, and opens connections to other sites around the same time.
// Pure.

import type { Clock, Random } from '@myelin/base'
import { drawWhole } from './chance.ts'

const retryMs = [200, 1_200] as const
const coverMs = [0, 1_000] as const
const startMs = [100, 700] as const
const coverLifeMs = [3_000, 15_000] as const
const coversAtOnce = 2
const coveredRetries = { count: 2, withinMs: 60_000 } as const

export interface Cover<Site> {
  readonly site: Site
  /** From the failure of UDP. */
  readonly afterMs: number
  readonly lifeMs: number
}

export interface FallbackPlan<Site> {
  /** From the failure of UDP to the connection over TCP. */
  readonly retryMs: number
  /** From the opening of that connection to the start of HTX. */
  readonly startMs: number
  readonly covers: readonly Cover<Site>[]
}

export class Fallback<Site> {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #random: Random
  /** When the last retries with covers were. */
  #coveredMs: readonly number[] = []

  constructor(clock: Pick<Clock, 'monotonicMs'>, random: Random) {
    this.#clock = clock
    this.#random = random
  }

  /** `sites` have nothing to do with the one that is called. */
  plan(sites: readonly Site[]): FallbackPlan<Site> {
    const random = this.#random
    const waitMs = drawWhole(random, retryMs)
    const left = this.#mayCover() ? [...sites] : []
    const covers: Cover<Site>[] = []
    while (covers.length < coversAtOnce && left.length > 0) {
      const [site] = left.splice(drawWhole(random, [0, left.length - 1]), 1) as [Site]
      const afterMs = waitMs + drawWhole(random, coverMs)
      covers.push({ site, afterMs, lifeMs: drawWhole(random, coverLifeMs) })
    }
    return { retryMs: waitMs, startMs: drawWhole(random, startMs), covers }
  }

  #mayCover(): boolean {
    const nowMs = this.#clock.monotonicMs()
    const recent = this.#coveredMs.filter((atMs) => nowMs - atMs < coveredRetries.withinMs)
    if (recent.length >= coveredRetries.count) return false
    this.#coveredMs = [...recent, nowMs]
    return true
  }
}
