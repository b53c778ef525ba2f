// How one worker at a broker does beside the others of its queue. No keeper judges it there, so it
// applies the rules of worker-choice.ts to itself, and tells the others through its flags.

import type { Clock } from '@myelin/base'
import type { AttemptedJob } from '../attempt-rules.ts'
import type { Outcome } from '../backend.ts'
import type { Blame } from '../keeper/job-states.ts'
import {
  type Candidate,
  Departures,
  FailureStreak,
  takesRetry,
  workerKey,
} from '../worker-choice.ts'
import { type WorkerFlag, workerFlag, workerFlags } from './flags.ts'
import { tickMs } from './limits.ts'
import { type RegistryView, versionIn, type WorkerRegistry } from './worker-registry.ts'

export interface StandingParts {
  readonly queue: string
  readonly registration: string
  readonly key: string
  readonly clock: Clock
  readonly registry: WorkerRegistry
}

export class WorkerStanding {
  isDraining = false
  readonly #parts: StandingParts
  readonly #streak = new FailureStreak()
  readonly #departures = new Departures()
  #others: { readonly atMs: number; readonly all: Promise<readonly Candidate[]> } | undefined

  constructor(parts: StandingParts) {
    this.#parts = parts
  }

  get isCooling(): boolean {
    return this.#streak.isCooling(this.#parts.clock.monotonicMs())
  }

  /** Notes how the worker has done with a job. */
  async assess(id: string, outcome: Outcome): Promise<Blame> {
    const { key: worker, clock } = this.#parts
    if (outcome === 'done') this.#streak.succeeded()
    if (outcome === 'failed') this.#streak.failed(id)
    if (outcome !== 'failed' || this.#streak.standing !== 'failing') return { worker }
    return { worker, isExcused: this.#streak.blame(await this.#readOthers(), clock.monotonicMs()) }
  }

  async takesRetry(job: AttemptedJob): Promise<boolean> {
    const { key, clock, registration } = this.#parts
    const others = await this.#readOthers()
    const own = {
      key,
      standing: this.#streak.standing,
      hasRoom: true,
      version: versionIn(registration),
    }
    return takesRetry(own, job, { others, nowMs: clock.wallMs() })
  }

  /** Sets and clears the flags that differ from those in the view. */
  async publish({ flags }: RegistryView): Promise<void> {
    const { registration, registry } = this.#parts
    const { standing } = this.#streak
    const wanted: Record<WorkerFlag, boolean> = {
      sound: standing === 'sound',
      failing: standing === 'failing',
      cooling: this.isCooling,
      draining: this.isDraining,
    }
    for (const name of workerFlags) {
      const flag = workerFlag(registration, name)
      if (flags.has(flag) !== wanted[name]) await registry.setFlag(flag, wanted[name])
    }
  }

  #readOthers(): Promise<readonly Candidate[]> {
    const { queue, registration, registry, clock } = this.#parts
    const atMs = clock.monotonicMs()
    const read = async () => {
      const present = (await registry.present(await registry.view(), queue))
        .filter(({ name }) => name !== registration)
        .map((one) => ({
          key: workerKey(one),
          standing: one.standing,
          version: one.version,
          hasRoom: one.isActive && one.running < one.concurrency,
        }))
      return this.#departures.including(present, atMs)
    }
    if (this.#others === undefined || atMs - this.#others.atMs >= tickMs)
      this.#others = { atMs, all: read() }
    return this.#others.all
  }
}
