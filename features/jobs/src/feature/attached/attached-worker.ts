// A worker in an attached program. The agent takes the jobs and holds their leases, and this runs the
// handler and replays its steps.

import type { Timer } from '@myelin/base'
import type { Subscription } from '@myelin/fabric'
import type { DoorMethods, ProgramDoor } from '@myelin/feature'
import { Admission } from '../../admission.ts'
import type { Attempt } from '../../attempt.ts'
import { interruptions } from '../../attempt-relay.ts'
import { type JobErrorCode, jobError } from '../../errors.ts'
import { KeptRuns } from '../../kept-runs.ts'
import { runOptionsOf } from '../../run-options.ts'
import type { WorkTerms } from '../../work-terms.ts'
import type { JobMethods } from '../protocol.ts'
import type { WorkNews } from '../worker-protocol.ts'
import { relayedAttempt } from './attached-run.ts'

/** The agent outlives a program that hangs, and gives its jobs to others after this time. */
const leaseMs = 30_000
const beatsPerLease = 4

export class AttachedWorker {
  readonly ready: Promise<void>
  readonly #door: ProgramDoor<JobMethods>
  readonly #terms: WorkTerms
  readonly #channel: Subscription
  /** The sleeping runs that have begun on the present channel. */
  #kept: KeptRuns | undefined
  /** Undefined while the agent is away. */
  #tell: ((method: 'job-beat' | 'job-drain', params?: object) => Promise<unknown>) | undefined
  readonly #draining: Disposable
  #isClosing = false

  constructor(door: ProgramDoor<JobMethods>, terms: WorkTerms) {
    const { queue, options } = terms
    this.#door = door
    this.#terms = terms
    this.#channel = door.keep(`the worker of "${queue}"`, async (methods, signal) => {
      if (this.#isClosing) return { ended: Promise.resolve() }
      const params = { ...options, queue, leaseMs, replays: true }
      const news = await methods.follow('job-work', params, signal)
      return { ended: this.#serve(methods, news, signal) }
    })
    this.ready = this.#channel.ready
    this.#draining = door.drain.addWorker((drainMs) => this.close(drainMs))
  }

  async close(drainMs: number | undefined): Promise<void> {
    this.#isClosing = true
    this.#kept?.close()
    await this.#tell?.('job-drain', { drainMs })
    this.#channel[Symbol.dispose]()
    this.#draining[Symbol.dispose]()
  }

  async #serve(
    methods: DoorMethods<JobMethods>,
    all: AsyncIterable<WorkNews>,
    signal: AbortSignal,
  ): Promise<void> {
    const [door, terms] = [this.#door, this.#terms]
    const { clock } = door
    const attempts = new Map<number, Attempt>()
    const admission = new Admission(clock)
    const kept = new KeptRuns(clock, runOptionsOf(terms.options).keepRunsMs)
    this.#kept = kept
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
        } else if (news.kind === 'lease' && !signal.aborted) {
          const vacated = () => void attempts.delete(news.run)
          const parts = { door, methods, worker, terms, admission, kept, loss, vacated }
          const attempt = relayedAttempt(news, parts)
          attempts.set(news.run, attempt)
          attempt.start()
        } else if (news.kind === 'closing') attempts.get(news.run)?.withdraw()
        else if (news.kind === 'abort') {
          const reason = jobError(news.code as JobErrorCode, news.message)
          const outcome = interruptions.find((one) => one === news.outcome)
          if (outcome === undefined) attempts.get(news.run)?.lose(reason)
          else attempts.get(news.run)?.interrupt(outcome, reason)
        }
    } finally {
      timer?.cancel()
      this.#tell = undefined
      kept.close()
      for (const attempt of attempts.values()) attempt.interrupt('handover', loss)
    }
  }
}
