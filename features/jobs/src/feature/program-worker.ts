// A worker whose handler is a program at the door, or the command `myelin work`.

import { readReason, type Timer } from '@myelin/base'
import { type CallBasics, perConnection, reasonOfFault } from '@myelin/feature'
import type { Lease } from '../backend.ts'
import { closed, type JobError, jobError } from '../errors.ts'
import type { RunningJob } from '../handler.ts'
import type { Door } from '../leased-run.ts'
import { drainMsDefault, spanMsMax } from '../limits.ts'
import type { WorkOptions } from '../options.ts'
import type { Hold } from '../rpc/records.ts'
import type { Trial } from '../trial.ts'
import type { ValueKind } from '../values.ts'
import type { Jobs } from './agent-jobs.ts'
import type { JobsHost } from './host.ts'
import { stackSeparator } from './program-failure.ts'
import { ProgramRun } from './program-run.ts'
import { toProgram } from './program-values.ts'
import { stepsVersion, type WorkNews } from './worker-protocol.ts'
import type { StartedWorker } from './workers.ts'

export type ProgramCall = CallBasics & { readonly host: JobsHost }

interface Terms {
  readonly queue: string
  readonly options: WorkOptions
  readonly leaseMs: number | undefined
  readonly hasStepsVersion: boolean
  /** Whether it is an attached worker of 0.4.0, whose handler fails at its first step or wait. */
  readonly isStepless: boolean
  /** Set if the worker only replays an exported job. */
  readonly trial: Trial | undefined
}

/** Silence is counted in looks, so a pause of the agent itself is not taken for one of the program. */
const looksPerLease = 4

const upgradeText =
  'this worker has Myelin 0.4.0, whose steps and waits need an agent of 0.4.0; upgrade the package myelin of this program'

/** The workers and runs of one connection by their numbers. */
export const programOf = perConnection(() => ({
  workers: new Map<number, ProgramWorker>(),
  runs: new Map<number, ProgramRun>(),
  /** The queues whose workers were ended for their steps. Their program starts them again by itself. */
  outdated: new Set<string>(),
}))

/** It begins at random, so that a number from before a restart names nothing after it. */
let lastNumber: number | undefined

function nextNumber({ random }: JobsHost): number {
  lastNumber ??= new DataView(random.fill(new Uint8Array(4)).buffer).getUint32(0) >>> 2
  lastNumber = (lastNumber % (2 ** 31 - 1)) + 1
  return lastNumber
}

export class ProgramWorker {
  readonly #jobs: Jobs
  readonly #call: ProgramCall
  readonly #terms: Terms
  readonly #own: ReturnType<typeof programOf>
  readonly #number: number
  readonly #news: WorkNews[] = []
  /** The runs that the program has not finished, each with the way to abort it. */
  readonly #runs = new Map<ProgramRun, (reason: JobError) => void>()
  /** How to wake the jobs that have come from each agent. */
  readonly #wakes = new Map<string, Lease['wake']>()
  /** The sleeps that their backends have yet to store, by the ids of their jobs. */
  readonly #storing = new Map<string, Promise<boolean>>()
  /** Undefined while the program is silent. */
  #started: Promise<StartedWorker> | undefined
  #timer: Timer | undefined
  #silentLooks = 0
  #mayBlock = false
  #isClosing = false
  #end: { readonly failure?: unknown } | undefined
  #wake: (() => void) | undefined

  constructor(jobs: Jobs, call: ProgramCall, terms: Terms) {
    this.#jobs = jobs
    this.#call = call
    this.#terms = terms
    this.#own = programOf(call)
    this.#number = nextNumber(call.host)
  }

  /** Rejects if the worker cannot start. */
  async open(): Promise<AsyncIterable<WorkNews>> {
    const { signal } = this.#call
    signal.throwIfAborted()
    if (this.#own.outdated.has(this.#terms.queue)) throw jobError('JOB_INPUT', upgradeText)
    this.#news.push({ kind: 'ready', worker: this.#number })
    this.#own.workers.set(this.#number, this)
    signal.addEventListener('abort', () => void this.#leave())
    this.#terms.trial?.verdict.then(
      () => this.#stop({}),
      (failure: unknown) => this.#stop({ failure }),
    )
    await (await this.#start()).announced
    this.#watch()
    return this.#tell()
  }

  beat(mayBlock: boolean): void {
    this.#mayBlock = mayBlock
    this.#silentLooks = 0
    if (this.#started === undefined && !this.#isClosing)
      this.#start().catch((failure: unknown) => this.#stop({ failure }))
  }

  async wake(from: string, hold: Hold): Promise<boolean> {
    await this.#storing.get(hold.id)
    return (await this.#wakes.get(from)?.(hold)) === true
  }

  async drain(drainMs: number | undefined): Promise<void> {
    this.#isClosing = true
    await this.#close(drainMs ?? drainMsDefault, { isFixed: drainMs !== undefined })
    this.#stop({})
  }

  #start(): Promise<StartedWorker> {
    const { queue, options, trial } = this.#terms
    const started = this.#jobs.startWorker(
      queue,
      (job, door) => this.#handle(job, door as Door),
      // A program unwinds a run only when it is dropped, so one in memory holds what its handler has locked.
      { ...options, keepRunsMs: options.keepRunsMs ?? 0 },
      {
        program: this.#own,
        trial,
        decode: (kind: ValueKind, bytes) => toProgram(this.#call.values, kind, bytes),
        ended: () => {
          if (this.#started === started && !this.#isClosing)
            this.#stop({ failure: closed('agent') })
        },
      },
    )
    this.#started = started
    return started
  }

  async *#handle(job: RunningJob, door: Door): AsyncGenerator<unknown, unknown> {
    const { signal, id, queue, input, from, submitter, attempt, fence, checkpoint, trace } = job
    const labels = Object.keys(job.labels).length > 0 ? job.labels : undefined
    const facts = { id, queue, input, labels, from, submitter, attempt, fence, checkpoint, trace }
    const terms = {
      stackSeparator,
      stepsVersion,
      isReplay: door.isReplay,
      // Programs for 0.4.0 look for these.
      canBeLive: true,
      canBlock: true,
      takesTrace: true,
    }
    const number = nextNumber(this.#call.host)
    const run = new ProgramRun(job, door, {
      hasStepsVersion: this.#terms.hasStepsVersion,
      sendNews: () => this.#say({ kind: 'news', run: number }),
      failing: (message) => {
        if (!this.#terms.isStepless || reasonOfFault({ message }).reason !== 'needs_steps') return
        void this.#retire()
        door.giveBack(upgradeText)
      },
    })
    door.onSuspend = ({ wake }, isStored) => {
      this.#wakes.set(from, wake)
      this.#storing.set(id, isStored)
      void isStored.then(() => this.#storing.get(id) === isStored && this.#storing.delete(id))
    }
    door.onSleep = () => this.#say({ kind: 'asleep', run: number })
    door.onWake = () =>
      this.#say({
        kind: 'awake',
        run: number,
        attempt: job.attempt,
        fence: job.fence,
        trace: job.trace,
      })
    let isAborted = false
    const abort = (reason: JobError) => {
      run.abort(reason)
      const { code, message } = reason
      if (!isAborted && this.#own.runs.has(number))
        this.#say({ kind: 'abort', run: number, code, message, ...readReason(reason) })
      isAborted = true
    }
    signal.addEventListener('abort', () => {
      abort(signal.reason)
      if (this.#call.signal.aborted) run.leave()
    })
    this.#runs.set(run, abort)
    this.#own.runs.set(number, run)
    this.#say({ kind: 'job', run: number, ...facts, ...terms })
    try {
      return yield* run.handle()
    } finally {
      this.#runs.delete(run)
    }
  }

  async *#tell(): AsyncGenerator<WorkNews> {
    for (;;) {
      const news = this.#news.shift()
      if (news !== undefined) yield news
      else if (this.#end?.failure !== undefined) throw this.#end.failure
      else if (this.#end !== undefined) return
      else await new Promise<void>((resolve) => (this.#wake = resolve))
    }
  }

  #say(news: WorkNews): void {
    if (this.#end === undefined) this.#news.push(news)
    this.#wake?.()
  }

  #watch(): void {
    const { leaseMs, queue } = this.#terms
    if (leaseMs === undefined || this.#end !== undefined) return
    const { clock, logger } = this.#call.host
    this.#timer = clock.setTimer(Math.ceil(leaseMs / looksPerLease), () => {
      this.#watch()
      if (!this.#mayBlock) this.#silentLooks += 1
      if (this.#silentLooks <= looksPerLease || this.#started === undefined) return
      logger.log('warn', 'job-program-silent', { queue, leaseMs, jobs: this.#runs.size })
      const reason = jobError('JOB_LOST', `the program was silent for more than ${leaseMs} ms`)
      for (const abort of this.#runs.values()) abort(reason)
      void this.#abandon()
      this.#started = undefined
    })
  }

  async #close(drainMs: number, terms?: { readonly isFixed: boolean }): Promise<void> {
    const started = await this.#started?.catch(() => undefined)
    await started?.close(drainMs, terms)
  }

  /** Its other jobs end first, however long they take, because a handover can be the end of a job. */
  async #retire(): Promise<void> {
    const { queue } = this.#terms
    this.#own.outdated.add(queue)
    this.#isClosing = true
    await this.#close(spanMsMax)
    this.#stop({ failure: jobError('JOB_INPUT', upgradeText) })
  }

  async #abandon(): Promise<void> {
    const started = await this.#started?.catch(() => undefined)
    await started?.abandon()
  }

  /** The channel has closed. A program that has begun to drain was stopped on purpose, however it ends. */
  async #leave(): Promise<void> {
    const isLost = !this.#isClosing && this.#call.connection.aborted
    this.#isClosing = true
    this.#stop({})
    for (const news of this.#news.splice(0))
      if (news.kind === 'job') this.#own.runs.delete(news.run)
    await (isLost ? this.#abandon() : this.#close(0))
    for (const run of this.#runs.keys()) run.leave()
  }

  #stop(end: { readonly failure?: unknown }): void {
    this.#end ??= end
    this.#timer?.cancel()
    this.#own.workers.delete(this.#number)
    this.#wake?.()
  }
}
