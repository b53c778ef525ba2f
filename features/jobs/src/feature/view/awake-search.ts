// Finds the jobs of one store that have an open question although they do not sleep: those that run a step beside it, and those that
// have woken for something else. Only the journal of a job tells that, so a look reads a few of them in turn.

import { isEnd, type JobStatus } from '../../backend.ts'
import type { Location, ShownQueue } from './locations.ts'

interface Candidate {
  job: JobStatus
  isAsking: boolean
  checkedMs: number
}

export interface AwakeParts {
  readonly location: Location
  nowMs(): number
  /** Undefined while it cannot tell. */
  hasQuestion(job: JobStatus): Promise<boolean | undefined>
}

const runningMax = 100
const checksInLookMax = 10
/** Most jobs end before anybody could answer them. */
const youngMs = 2000
const recheckMs = 3000

export class AwakeSearch {
  readonly #parts: AwakeParts
  readonly #candidates = new Map<string, Candidate>()

  constructor(parts: AwakeParts) {
    this.#parts = parts
  }

  get found(): readonly JobStatus[] {
    return [...this.#candidates.values()].flatMap(({ job, isAsking }) => (isAsking ? [job] : []))
  }

  /** A job that has slept with a question counts as asking until its journal says otherwise. */
  woke(job: JobStatus): void {
    if (!this.#candidates.has(job.id))
      this.#candidates.set(job.id, { job, isAsking: true, checkedMs: -Infinity })
  }

  forget(id: string): void {
    this.#candidates.delete(id)
  }

  async look(queues: readonly ShownQueue[]): Promise<void> {
    const { location, nowMs } = this.#parts
    const isBusy = queues.some(({ running }) => running > 0)
    const running = isBusy ? await location.list({ state: 'running', limit: runningMax }) : []
    const ids = new Set(running.map(({ id }) => id))
    for (const [id, { isAsking }] of this.#candidates)
      if (!isAsking && !ids.has(id)) this.forget(id)
    for (const job of running)
      if (nowMs() - job.createdMs > youngMs && !this.#candidates.has(job.id))
        this.#candidates.set(job.id, { job, isAsking: false, checkedMs: 0 })
    const due = [...this.#candidates.values()]
      .filter(({ checkedMs }) => nowMs() - checkedMs >= recheckMs)
      .sort((a, b) => a.checkedMs - b.checkedMs)
    await Promise.all(due.slice(0, checksInLookMax).map((one) => this.#check(one)))
  }

  async #check(candidate: Candidate): Promise<void> {
    const { location, nowMs, hasQuestion } = this.#parts
    const { id } = candidate.job
    candidate.checkedMs = nowMs()
    const job = await location.find(id)
    if (job === undefined || isEnd(job.state)) return this.forget(id)
    Object.assign(candidate, { job, isAsking: (await hasQuestion(job)) ?? candidate.isAsking })
  }
}
