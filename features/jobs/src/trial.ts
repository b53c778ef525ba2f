// The replay of an exported job against a handler. It is one attempt whose lease stores nothing, and in
// which no step runs. It ends where the handler would begin new work.

import { emptyBytes, noTracer, silentLogger } from '@myelin/base'
import { systemClock as clock, systemRandom } from '@myelin/base/system'
import type { AgentId } from '@myelin/identity'
import { Admission } from './admission.ts'
import { Attempt } from './attempt.ts'
import type { Consumer, JobSource, Lease, Report } from './backend.ts'
import { cancelledJob, jobError } from './errors.ts'
import { decodeExport, type ExportedJob } from './exported-job.ts'
import type { HandlerTerms } from './handler-run.ts'
import { KeptRuns } from './kept-runs.ts'
import { runOptionsOf } from './run-options.ts'
import { isChangedCode } from './steps/journal-fit.ts'

/** So many characters tell whether the handler fails as it has before. */
const comparedLength = 200

export class Trial {
  /** A handler may have steps that clean up. */
  static readonly options = { cleansUp: true, keepRunsMs: 0 } as const
  /** Rejects with `JOB_CONFLICT` if the handler does not fit the job. */
  readonly verdict: Promise<void>
  readonly #job: ExportedJob
  readonly #ending = Promise.withResolvers<void>()

  /** Throws `JOB_INPUT`. */
  constructor(queue: string, exported: string) {
    const job = decodeExport(exported)
    if (job.queue !== queue)
      throw jobError(
        'JOB_INPUT',
        `the job ${job.id} is of the queue "${job.queue}", not "${queue}"`,
      )
    this.#job = job
    this.verdict = this.#ending.promise
  }

  /** Runs the handler in this process. */
  run(terms: Pick<HandlerTerms, 'handler' | 'contract'>): Promise<void> {
    const parts = {
      ...terms,
      ...runOptionsOf(Trial.options),
      queue: this.#job.queue,
      clock,
      random: systemRandom,
      logger: silentLogger,
      admission: new Admission(clock),
      kept: new KeptRuns(clock, 0),
      tracer: noTracer,
      waits: { parent: { run: <Value>(_: unknown, work: () => Value): Value => work() } },
      sharesStacks: () => true,
      sign: async () => emptyBytes,
      mayAnswer: async () => true,
      vacated: () => {},
      ended: () => {},
    }
    this.#begin((lease) => new Attempt(lease, parts).start())
    return this.verdict
  }

  /** Gives the job to a worker, as a backend would. */
  serve(consumer: Consumer): JobSource {
    let isGiven = false
    const want = (count: number): void => {
      if (count === 0 || isGiven) return
      isGiven = true
      this.#begin((lease) => consumer.take(source, lease))
    }
    const source: JobSource = { want, drain: () => {}, close: () => {}, trouble: undefined }
    return source
  }

  #begin(start: (lease: Lease) => unknown): void {
    const { id, input, labels, attempt, entries, retriedAt, nowMs } = this.#job
    const submitter = this.#job.submitter as AgentId
    // A handler without steps would do all its work.
    if (!entries.some(({ kind }) => kind !== 'message')) return void this.#ending.resolve()
    start({
      id,
      input,
      labels,
      attempt,
      submitter,
      from: submitter,
      fence: 1,
      parts: 0,
      timeLimitMs: undefined,
      trace: undefined,
      checkpoint: undefined,
      isolation: undefined,
      isOnlyAttempt: false,
      isTrial: true,
      journal: { length: entries.length, retriedAt, nowMs },
      entries: async (index) => entries.slice(index),
      stored: async () => [],
      acceptsSender: async () => true,
      report: async (report) => this.#take(report),
    })
  }

  #take({ outcome, error = '' }: Report): void {
    const { id, state, error: before } = this.#job
    if (outcome === 'running') return
    const known = state === 'cancelled' ? cancelledJob(id).message : before
    const isAsBefore = known !== undefined && error.startsWith(known.slice(0, comparedLength))
    if (outcome === 'done' || outcome === 'asleep' || (isAsBefore && !isChangedCode(error)))
      this.#ending.resolve()
    else this.#ending.reject(jobError('JOB_CONFLICT', `the job ${id} cannot be replayed: ${error}`))
  }
}
