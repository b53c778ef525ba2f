// A worker in an attached program. The agent takes the jobs and holds their leases, and this runs the handler.

import type { Timer } from '@myelin/base'
import type { Subscription } from '@myelin/fabric'
import type { DoorMethods, ProgramDoor } from '@myelin/feature'
import { type JobErrorCode, jobError } from '../../errors.ts'
import type { WorkTerms } from '../job-worker.ts'
import type { JobMethods } from '../protocol.ts'
import type { WorkNews } from '../worker-protocol.ts'
import { runJob } from './attached-run.ts'

/** The agent outlives a program that hangs, and gives its jobs to others after this time. */
const leaseMs = 30_000
const beatsPerLease = 4

export class AttachedWorker {
  readonly ready: Promise<void>
  readonly #door: ProgramDoor<JobMethods>
  readonly #terms: WorkTerms
  readonly #kept: Subscription
  /** Undefined while the agent is away. */
  #tell: ((method: 'job-beat' | 'job-drain', params?: object) => Promise<unknown>) | undefined
  #isClosing = false

  constructor(door: ProgramDoor<JobMethods>, terms: WorkTerms) {
    const { queue, options } = terms
    this.#door = door
    this.#terms = terms
    this.#kept = door.keep(`the worker of "${queue}"`, async (methods, signal) => {
      if (this.#isClosing) return { ended: Promise.resolve() }
      const params = { ...options, queue, leaseMs, isExact: true }
      const news = await methods.follow('job-work', params, signal)
      return { ended: this.#serve(methods, news, signal) }
    })
    this.ready = this.#kept.ready
  }

  async close(drainMs: number | undefined): Promise<void> {
    this.#isClosing = true
    await this.#tell?.('job-drain', { drainMs })
    this.#kept[Symbol.dispose]()
  }

  async #serve(
    methods: DoorMethods<JobMethods>,
    all: AsyncIterable<WorkNews>,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, logger } = this.#door
    const runs = new Map<number, AbortController>()
    const loss = jobError('JOB_CLOSED', 'its worker or its agent has stopped')
    let timer: Timer | undefined
    const beat = (): void => {
      timer = clock.setTimer(leaseMs / beatsPerLease, beat)
      void this.#tell?.('job-beat')
    }
    try {
      for await (const news of all)
        if (news.kind === 'ready') {
          // The channel ends too if one of these calls fails.
          this.#tell = (method, params) =>
            methods.call(method, { ...params, worker: news.worker }).catch(() => {})
          beat()
        } else if (news.kind === 'job' && !signal.aborted) {
          const stop = new AbortController()
          runs.set(news.run, stop)
          const parts = { methods, stop, loss, clock, logger, handler: this.#terms.handler }
          void runJob(news, parts).then(() => runs.delete(news.run))
        } else if (news.kind === 'abort')
          runs.get(news.run)?.abort(jobError(news.code as JobErrorCode, news.message))
    } finally {
      timer?.cancel()
      this.#tell = undefined
      for (const stop of runs.values()) stop.abort(loss)
    }
  }
}
