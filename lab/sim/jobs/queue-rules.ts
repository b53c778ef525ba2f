// A rate limit, an ordering key and a schedule in a simulated queue, and the judge of all three.

import type { Simulation } from '@myelin/testkit'
import type { JobStatus, QueueBackend } from '../../../features/jobs/src/backend.ts'
import type { RunningJob } from '../../../features/jobs/src/handler.ts'
import { termsOf } from '../../../features/jobs/src/job-order.ts'
import { must } from '../scenario.ts'
import { type Fleet, queue } from './fleet.ts'

const limit = { starts: 4, periodMs: 3000 }
const scheduleId = '1'.repeat(32)
const tickMs = 10_000

export class QueueRules {
  readonly #simulation: Simulation
  /** A fence is the keeper's time of the start. */
  readonly #starts: Pick<RunningJob, 'id' | 'fence'>[] = []
  readonly #ordered = new Set<string>()

  constructor(simulation: Simulation) {
    this.#simulation = simulation
  }

  async start({ backend }: Fleet): Promise<void> {
    const schedule = { cron: '*/10 * * * * *', timeZone: 'UTC' }
    await backend?.operations.setRateLimit({ queue, limit })
    await backend?.submit({ ...termsOf(queue, 'tick', {}), id: scheduleId, keepMs: 1e8, schedule })
  }

  /** False while the schedule is overdue, as when the keeper has just come back. */
  async stop(backend: QueueBackend): Promise<boolean> {
    const { dueMs = 0 } = await backend.status(scheduleId)
    if (dueMs <= this.#simulation.wallMs) return false
    await backend.cancel(scheduleId)
    return true
  }

  keyFor(id: string): string {
    this.#ordered.add(id)
    return 'key'
  }

  started({ id, fence }: RunningJob): void {
    this.#starts.push({ id, fence })
  }

  /** Takes a listing, and returns the jobs that are not of the schedule, the oldest first. */
  judge(listed: readonly JobStatus[]): readonly JobStatus[] {
    const check = (holds: boolean, what: string): void => must(holds, what, this.#simulation)
    const all = listed.toReversed()
    const times = this.#starts.map(({ fence }) => fence).sort((a, b) => a - b)
    for (const [at, ms] of times.entries())
      check(ms - (times[at - limit.starts] ?? 0) >= limit.periodMs, 'the rate limit was exceeded')
    const ticks = all.filter(({ parent }) => parent === scheduleId)
    const slots = new Set(ticks.map(({ createdMs }) => Math.floor(createdMs / tickMs)))
    check(ticks.length > 0 && slots.size === ticks.length, 'the schedule has fired twice or never')
    for (const series of [ticks, all.filter(({ id }) => this.#ordered.has(id))]) {
      let freeMs = 0
      for (const { id, endedMs } of series) {
        check(
          this.#starts.every((one) => one.id !== id || one.fence >= freeMs),
          `${id} has overtaken`,
        )
        check(endedMs !== undefined, `${id} has not ended`)
        freeMs = Math.max(freeMs, endedMs ?? 0)
      }
    }
    return all.filter(({ id, parent = id }) => parent !== scheduleId)
  }
}
