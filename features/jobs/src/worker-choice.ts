// Which worker gets a retry, and which workers are failing, in every backend. Pure.

import { backoffBoundMs } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { type AttemptedJob, historyOf, isAtLastFailure, isAtLastLoss } from './attempt-rules.ts'
import { cooldown, departureMs, failingJobsMin, preferenceMs } from './limits.ts'

/** `sound` is a worker whose last job has succeeded. */
export type Standing = 'sound' | 'unknown' | 'failing'

export interface Candidate {
  readonly key: string
  readonly standing: Standing
  readonly hasRoom: boolean
  /** That of its workflow. */
  readonly version?: number
}

/** A lower rank is the better choice for a job. */
const ranks = {
  untried: { sound: 0, unknown: 1, failing: 3 },
  tried: { sound: 2, unknown: 4, failing: 5 },
} as const

/** Names a worker across its restarts. */
export function workerKey(worker: { readonly agent: AgentId; readonly number: number }): string {
  return `${worker.agent.slice(-12)}.${worker.number}`
}

/** Whether the worker should run the retry now, rather than leave it to a better one. */
export function takesRetry(
  worker: Candidate,
  job: AttemptedJob,
  { others, nowMs }: { readonly others: readonly Candidate[]; readonly nowMs: number },
): boolean {
  const { failedAt, lostAt, readyMs } = historyOf(job)
  const tried = isAtLastFailure(job) ? failedAt : [...failedAt, ...lostAt]
  const rankOf = ({ key, standing }: Candidate) =>
    ranks[tried.includes(key) ? 'tried' : 'untried'][standing]
  const better = others.filter(
    (other) => other.version === worker.version && rankOf(other) < rankOf(worker),
  )
  // The clock may have been set back.
  const waitedMs = Math.abs(nowMs - readyMs)
  if (better.length === 0 || waitedMs >= preferenceMs.busy) return true
  if (waitedMs < preferenceMs.idle && better.some(({ hasRoom }) => hasRoom)) return false
  if (worker.standing !== 'unknown') return worker.standing === 'sound'
  return !isAtLastLoss(job) && !(isAtLastFailure(job) && failedAt.includes(worker.key))
}

/** The jobs that a worker has failed since its last success. */
export class FailureStreak {
  readonly #jobs = new Set<string>()
  #hasSucceeded = false
  #cooldowns = 0
  #cooledMs = Number.NEGATIVE_INFINITY

  get standing(): Standing {
    if (this.#jobs.size >= failingJobsMin) return 'failing'
    return this.#hasSucceeded && this.#jobs.size === 0 ? 'sound' : 'unknown'
  }

  succeeded(): void {
    this.#jobs.clear()
    this.#hasSucceeded = true
    this.#cooldowns = 0
    this.#cooledMs = Number.NEGATIVE_INFINITY
  }

  failed(id: string): void {
    if (this.#jobs.size < failingJobsMin) this.#jobs.add(id)
  }

  /**
   * Call it after `failed`. Returns whether the worker is to blame, and then begins its cooldown. If
   * all workers fail, the jobs are the likelier cause.
   */
  blame(others: readonly Candidate[], nowMs: number): boolean {
    if (this.standing !== 'failing' || others.every(({ standing }) => standing === 'failing'))
      return false
    if (this.isCooling(nowMs)) return true
    this.#cooldowns += 1
    this.#cooledMs = nowMs + backoffBoundMs(this.#cooldowns, cooldown)
    return true
  }

  /** A worker in its cooldown gets no jobs and owns no affinity keys. */
  isCooling(nowMs: number): boolean {
    return nowMs < this.#cooledMs
  }
}

/** Remembers workers that have just left, so that a restart does not leave their retries to a failing one. */
export class Departures {
  readonly #seen = new Map<string, { readonly worker: Candidate; readonly atMs: number }>()

  /** Returns the present workers, and as busy ones those that no newcomer has replaced. */
  including(present: readonly Candidate[], nowMs: number): readonly Candidate[] {
    let newcomers = present.filter(({ key }) => !this.#seen.has(key)).length
    for (const { key } of present) this.#seen.delete(key)
    for (const [key, { atMs }] of this.#seen)
      if (nowMs - atMs > departureMs || newcomers-- > 0) this.#seen.delete(key)
    const departed = Array.from(this.#seen.values(), ({ worker }) => ({
      ...worker,
      hasRoom: false,
    }))
    for (const worker of present) this.#seen.set(worker.key, { worker, atMs: nowMs })
    return [...present, ...departed]
  }
}
