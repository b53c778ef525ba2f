// Decides when the attempts of one process start. It keeps the jobs of lost workers apart, and lets
// heartbeats and reports leave between handlers that block the event loop.

import { type Clock, sleep, type Timer } from '@myelin/base'
import type { Isolation } from './backend.ts'
import { turnMs } from './limits.ts'

export interface Applicant {
  readonly worker: { readonly concurrency: number }
  readonly isolation: Isolation | undefined
  /** Called once, unless the applicant has left before. */
  admit(): void
}

/** A handler that first awaits settled promises reaches its work within so many microtasks. */
const microtasksCount = 12
/** The event loop gets this share of the time for which a handler has blocked it, up to a limit in ms. */
const breather = { share: 0.05, maxMs: 50 } as const

export class Admission {
  /** Called when `isExclusive` may have changed. */
  readonly watchers: Set<() => void> = new Set()
  readonly #clock: Clock
  readonly #waiting = new Set<Applicant>()
  readonly #admitted = new Set<Applicant>()
  /** The applicants whose isolation lasts, with the timers that end it. */
  readonly #isolated = new Map<Applicant, Timer>()
  readonly #exclusive = new Set<Applicant>()
  readonly #starts: (() => void)[] = []
  #isReviewing = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** While a job runs alone or waits to, the workers take no others. */
  get isExclusive(): boolean {
    return this.#exclusive.size > 0
  }

  enter(applicant: Applicant): void {
    const { isolation } = applicant
    if (isolation === undefined) {
      this.#admit(applicant)
      return
    }
    const timer = this.#clock.setTimer(isolation.durationMs, () => this.endIsolation(applicant))
    this.#isolated.set(applicant, timer)
    if (isolation.isAlone) this.#exclusive.add(applicant)
    this.#waiting.add(applicant)
    this.#review()
  }

  leave(applicant: Applicant): void {
    this.#waiting.delete(applicant)
    this.#admitted.delete(applicant)
    if (this.#isolated.size > 0 || this.#waiting.size > 0) this.endIsolation(applicant)
  }

  /** Calls the functions one after the other, with a turn of the event loop after each slow one. */
  pace(start: () => void): void {
    if (this.#starts.push(start) === 1) this.#clock.defer(() => void this.#startAll())
  }

  async #startAll(): Promise<void> {
    const clock = this.#clock
    let turnStartMs = clock.monotonicMs()
    for (; this.#starts.length > 0; this.#starts.shift()) {
      this.#starts[0]?.()
      for (let i = 0; i < microtasksCount; i += 1) await undefined
      const busyMs = clock.monotonicMs() - turnStartMs
      if (busyMs < turnMs || this.#starts.length === 1) continue
      await sleep(clock, Math.min(busyMs * breather.share, breather.maxMs))
      turnStartMs = clock.monotonicMs()
    }
  }

  endIsolation(applicant: Applicant): void {
    this.#isolated.get(applicant)?.cancel()
    this.#isolated.delete(applicant)
    this.#exclusive.delete(applicant)
    this.#review()
  }

  /** Once for all that has happened in this turn. */
  #review(): void {
    if (this.#isReviewing) return
    this.#isReviewing = true
    this.#clock.defer(() => {
      this.#isReviewing = false
      const [first] = this.#exclusive
      if (first === undefined) this.#admitByShare()
      else if (this.#admitted.size === 0) this.#admit(first)
      for (const watcher of this.watchers) watcher()
    })
  }

  #admitByShare(): void {
    const counts = new Map<Applicant['worker'], number>()
    const count = ({ worker }: Applicant) => counts.set(worker, (counts.get(worker) ?? 0) + 1)
    for (const one of this.#isolated.keys()) if (this.#admitted.has(one)) count(one)
    for (const one of this.#waiting) {
      const slots = Math.max(1, one.worker.concurrency / 2 ** (one.isolation?.halvings ?? 0))
      if (this.#isolated.has(one)) {
        if ((counts.get(one.worker) ?? 0) >= slots) continue
        count(one)
      }
      this.#admit(one)
    }
  }

  #admit(applicant: Applicant): void {
    this.#waiting.delete(applicant)
    this.#admitted.add(applicant)
    applicant.admit()
  }
}
