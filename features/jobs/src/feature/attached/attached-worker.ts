// A worker in an attached program. The agent takes the jobs, holds their leases and replays
// their steps, and this runs the handler.

import type { Timer } from '@myelin/base'
import type { Subscription } from '@myelin/fabric'
import type { DoorMethods, ProgramDoor } from '@myelin/feature'
import { Admission } from '../../admission.ts'
import { jobError } from '../../errors.ts'
import { runOptionsOf } from '../../run-options.ts'
import { SleepDelays } from '../../sleep-delays.ts'
import type { WorkTerms } from '../../work-terms.ts'
import type { JobMethods } from '../protocol.ts'
import { stepsVersion, type WorkNews } from '../worker-protocol.ts'
import type { AttachedRun } from './attached-run.ts'

/** The agent outlives a program that hangs, and gives its jobs to others after this time. */
const leaseMs = 30_000
const beatsPerLease = 4

export class AttachedWorker {
  readonly ready: Promise<void>
  readonly #door: ProgramDoor<JobMethods>
  readonly #terms: WorkTerms
  readonly #channel: Subscription
  /** Undefined while the agent is away. */
  #tell: ((method: 'job-beat' | 'job-drain', params?: object) => Promise<unknown>) | undefined
  readonly #draining: Disposable
  #isClosing = false

  constructor(door: ProgramDoor<JobMethods>, terms: WorkTerms) {
    const { queue, options } = terms
    this.#door = door
    this.#terms = terms
    this.#channel = door.keep(`the worker of "${queue}"`, async (methods, signal) => {
      // Only a program with a worker loads what runs handlers and steps.
      const { AttachedRun: Run } = await import('./attached-run.ts')
      if (this.#isClosing) return { ended: Promise.resolve() }
      const { keepRunsMs } = runOptionsOf(options)
      // An agent of 0.4.0 refuses `stepsVersion`, so the worker gets no job whose steps it would store inexactly.
      const params = { ...options, queue, keepRunsMs, leaseMs, isExact: true, stepsVersion }
      const news = await methods.follow('job-work', params, signal)
      return { ended: this.#serve(methods, news, { signal, Run }) }
    })
    this.ready = this.#channel.ready
    this.#draining = door.drain.addWorker((drainMs) => this.close(drainMs))
  }

  async close(drainMs: number | undefined): Promise<void> {
    this.#isClosing = true
    await this.#tell?.('job-drain', { drainMs })
    this.#channel[Symbol.dispose]()
    this.#draining[Symbol.dispose]()
  }

  async #serve(
    methods: DoorMethods<JobMethods>,
    all: AsyncIterable<WorkNews>,
    { signal, Run }: { readonly signal: AbortSignal; readonly Run: typeof AttachedRun },
  ): Promise<void> {
    const [door, terms] = [this.#door, this.#terms]
    const { clock } = door
    const runs = new Map<number, AttachedRun>()
    const admission = new Admission(clock)
    const sleepDelays = new SleepDelays(clock)
    const loss = jobError('JOB_CLOSED', 'its worker or its agent has stopped')
    let timer: Timer | undefined
    let worker = 0
    const beat = (): void => {
      timer = clock.setTimer(leaseMs / beatsPerLease, beat)
      void this.#tell?.('job-beat')
    }
    try {
      for await (const news of all)
        if (news.kind === 'ready') {
          worker = news.worker
          // The channel ends too if one of these calls fails.
          this.#tell = (method, params) =>
            methods.call(method, { ...params, worker }).catch(() => {})
          beat()
        } else if (news.kind !== 'job') runs.get(news.run)?.take(news)
        else if (!signal.aborted) {
          const over = () => void runs.delete(news.run)
          const run = new Run(news, {
            door,
            methods,
            worker,
            terms,
            sleepDelays,
            loss,
            over,
          })
          runs.set(news.run, run)
          admission.pace(() => run.start())
        }
    } finally {
      timer?.cancel()
      this.#tell = undefined
      for (const run of runs.values()) run.lose()
    }
  }
}
