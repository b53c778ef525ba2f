// One call of a handler. It lasts for one attempt, or for several if it stays in memory while its job sleeps.

import { getEventListeners } from 'node:events'
import type { Clock, Logger, Tracer } from '@myelin/base'
import type { Contract } from '@myelin/base/contracts'
import { Refusal } from '@myelin/fabric'
import type { Lease } from './backend.ts'
import { asleep, hasCode, type JobError } from './errors.ts'
import type { RunningJob } from './handler.ts'
import { isParts, type PartSink, streamParts } from './part-stream.ts'
import { declaredBy, parsedBy, refusal } from './queue-contracts.ts'
import { HandlerSteps } from './steps/handler-steps.ts'
import type { StepReplay } from './steps/replay.ts'
import { currentStep } from './steps/step-execution.ts'
import { stepMethods } from './steps/step-methods.ts'
import { decodeValue, encodeValue, type ValueKind } from './values.ts'

export interface HandlerTerms {
  readonly queue: string
  readonly clock: Clock
  readonly logger: Logger
  readonly tracer: Tracer
  readonly contract?: Contract | undefined
  handler(job: RunningJob): unknown
  /** What the handler gets for its input and checkpoint. */
  readonly decode?: typeof decodeValue | undefined
}

export type RunEnd = { readonly result: Uint8Array } | { readonly error: unknown }

export interface JobFacts
  extends Pick<Lease, 'id' | 'from' | 'submitter' | 'input' | 'labels' | 'attempt' | 'fence'> {
  readonly checkpoint: { readonly value: Uint8Array } | undefined
}

/** Where a run stores its work: at the lease (leased-run.ts), or through the door (feature/attached/attached-run.ts). */
export interface HandlerHost {
  /** These two are of the present attempt. */
  readonly job: JobFacts
  readonly trace: string | undefined
  replay(): StepReplay
  /** Reads the journal, if there is one. */
  load(): Promise<void> | undefined
  /** A promise resolves when there is room for more. */
  add(part: Uint8Array): Promise<void> | undefined
  save(checkpoint: Uint8Array): Promise<void>
  /** See `Replay`. The agent of an attached program makes these checks at `job-finish`. */
  checkEnd?(): Promise<void> | undefined
  checkRefusal?(message: string): Promise<void> | undefined
  /** See `SleepDelays`. */
  sleepDelayMs(): number
  aborted?(): void
  /** Called when the handler has ended, and its steps are stored. */
  ended(end: RunEnd): unknown
}

export class HandlerRun {
  readonly #terms: HandlerTerms
  readonly #host: HandlerHost
  #steps: HandlerSteps | undefined
  #stop: AbortController | undefined
  #aborted: { readonly reason: unknown } | undefined
  #cancellation: unknown
  #hasReturned = false
  #hasEnded = false
  /** Set during a sleep, until the handler goes on by itself. */
  #onGoingOn: (() => void) | undefined
  /** Set in the turn in which a sleep has aborted the signal. */
  #isUnwinding = false
  /** Whether it sleeps in memory. */
  #isKept = false
  /** Whether code outside of steps has read what differs between attempts, or listens to the signal. */
  #hasReadAttempt = false
  #hasListened = false

  constructor(terms: HandlerTerms, host: HandlerHost) {
    this.#terms = terms
    this.#host = host
  }

  get isAborted(): boolean {
    return this.#aborted !== undefined
  }

  get isRunning(): boolean {
    return !this.isAborted && !this.#hasEnded
  }

  /** Never rejects. */
  async start(): Promise<void> {
    // The turn in which a job is dealt may have begun in the step of another.
    const end = await currentStep
      .run(undefined, () => this.#work())
      .then(
        (result): RunEnd => ({ result }),
        (error: unknown): RunEnd => ({ error }),
      )
    if ('error' in end) this.#return(end.error)
    if ('error' in end && end.error instanceof Refusal && !this.isAborted) {
      await this.#steps?.catchUp()
      if (!this.isAborted) await this.#host.checkRefusal?.(end.error.message)
    }
    // Steps beside the one that has failed are paid for, so they are stored.
    if (this.#steps !== undefined) await this.#steps.drain({ hasFailed: true })
    this.#hasEnded = true
    this.#steps?.stop()
    this.#host.ended(end)
  }

  /** The steps, waits and children whose errors are this one, or its causes. */
  callsBehind(thrown: unknown): readonly string[] {
    return this.#steps?.callsBehind(thrown) ?? []
  }

  abort(reason: unknown): void {
    if (this.#aborted !== undefined) return
    this.#aborted = { reason }
    this.#host.aborted?.()
    this.#steps?.stop(reason)
    this.#stop?.abort(reason)
  }

  /** Its job sleeps, and the run is over. */
  drop(reason: JobError = asleep(this.#host.job.id)): void {
    const { clock } = this.#terms
    if (this.#stop !== undefined && !this.isAborted) {
      const unwound = (): void => {
        this.#isUnwinding = false
      }
      this.#isUnwinding = true
      if (clock.deferLast === undefined) clock.setTimer(0, unwound)
      else clock.deferLast(unwound)
    }
    this.abort(reason)
  }

  /** Call it when its job goes to sleep. */
  whenGoingOn(callback: () => void): void {
    if (!this.#hasReturned) this.#onGoingOn = callback
  }

  /** Its job sleeps, and the run may go on. */
  keep(): void {
    this.#isKept = true
  }

  /** Its job has woken. */
  resume(): void {
    this.#isKept = false
    this.#onGoingOn = undefined
    this.#steps?.resume()
  }

  /** A handler that goes on by itself during a sleep has awaited something that the journal does not have. */
  noteActivity(error?: unknown): void {
    const callback = this.#onGoingOn
    // A handler that awaits a wait and its signal together ends at each sleep.
    const isAborted = this.#isUnwinding || [error, Object(error).cause].some(isSleep)
    this.#onGoingOn = undefined
    if (!(isAborted && this.#steps?.isAwaiting)) callback?.()
    if (this.#isKept) this.drop()
  }

  async #work(): Promise<Uint8Array> {
    const { handler, contract } = this.#terms
    const loading = this.#host.load()
    if (loading !== undefined) await loading
    if (this.#aborted !== undefined) throw this.#aborted.reason
    const job = this.#describe()
    if (contract !== undefined)
      Object.assign(job, { input: await parsedBy(contract, ['input', job.input], refusal) })
    const returned = await handler(job)
    const value = isParts(returned) ? await streamParts(returned, this.#sink()) : returned
    this.#return()
    if (this.#steps !== undefined) await this.#steps.finish()
    const checking = this.isAborted || this.#steps?.isRetrying ? undefined : this.#host.checkEnd?.()
    if (checking !== undefined) await checking
    let result = encodeOrRefuse('result', value)
    if (contract !== undefined && !this.#steps?.isRetrying)
      result = await declaredBy(contract, ['output', result], refusal)
    // A step that has lost a race may still be running.
    if (this.#steps?.isRetrying) await this.#steps.drain({ hasFailed: false })
    this.#steps?.stop()
    return result
  }

  #return(error?: unknown): void {
    this.noteActivity(error)
    this.#hasReturned = true
  }

  #describe(): RunningJob {
    const { id, from, submitter, input, labels, checkpoint } = this.#host.job
    const { decode = decodeValue, queue } = this.#terms
    const { step, sleep, receive, child, retryAfter } = stepMethods(() => this.#openSteps())
    const current = (): JobFacts => {
      this.#hasReadAttempt ||= currentStep.getStore() === undefined
      return this.#host.job
    }
    const traceOf = () => this.#host.trace
    const signalOf = () => this.#signal
    return {
      id,
      queue,
      from,
      submitter,
      labels: { ...labels },
      get attempt() {
        return current().attempt
      },
      get fence() {
        return current().fence
      },
      get trace() {
        return traceOf()
      },
      input: refusing(() => decode('input', input)),
      checkpoint: checkpoint && refusing(() => decode('checkpoint', checkpoint.value)),
      // Most short handlers never ask for it.
      get signal() {
        return signalOf()
      },
      step,
      sleep,
      receive,
      child,
      retryAfter,
      save: (value) => this.#save(value),
    }
  }

  get #signal(): AbortSignal {
    if (this.#stop === undefined) {
      this.#stop = new AbortController()
      const { signal } = this.#stop
      const listen: AbortSignal['addEventListener'] = (...given: Parameters<typeof listen>) => {
        this.#hasListened ||= currentStep.getStore() === undefined
        AbortSignal.prototype.addEventListener.apply(signal, given)
      }
      Object.defineProperty(signal, 'addEventListener', {
        value: listen,
        configurable: true,
        writable: true,
      })
    }
    const reason = this.#aborted?.reason ?? this.#cancellation
    if (reason !== undefined) this.#stop.abort(reason)
    return this.#stop.signal
  }

  #save(value: unknown): Promise<void> {
    // A timer beside a wait may save checkpoints, so this does not wake the job.
    if (this.#isKept) this.drop()
    const saving = (async () => await this.#host.save(encodeValue('checkpoint', value)))()
    // A handler may leave the promise alone. The loss of its lease must not end the process then.
    saving.catch((error: unknown) => {
      if (hasCode(error, 'JOB_INPUT'))
        this.#terms.logger.log('warn', 'job-checkpoint-refused', {
          job: this.#host.job.id,
          reason: error.message,
        })
    })
    this.#steps?.hold(saving)
    return saving
  }

  #sink(): PartSink {
    return {
      clock: this.#terms.clock,
      isStopped: () => {
        this.noteActivity()
        return this.isAborted
      },
      add: (part) => this.#host.add(encodeOrRefuse('part', part)),
      paused: (wait) => this.#steps?.hold(wait),
    }
  }

  #openSteps(): HandlerSteps {
    this.noteActivity()
    this.#steps ??= new HandlerSteps({
      id: this.#host.job.id,
      replay: this.#host.replay(),
      clock: this.#terms.clock,
      tracer: this.#terms.tracer,
      trace: () => this.#host.trace,
      sleepDelayMs: () => this.#host.sleepDelayMs(),
      isResumable: () => {
        const listeners =
          this.#hasListened && this.#stop ? getEventListeners(this.#stop.signal, 'abort') : []
        return !this.#hasReadAttempt && listeners.length === 0
      },
      cancelled: (reason) => {
        this.#cancellation ??= reason
        this.#stop?.abort(reason)
      },
    })
    const { logger, queue } = this.#terms
    if (this.#hasEnded && !this.isAborted)
      logger.log('warn', 'job-call-after-end', { queue, job: this.#host.job.id })
    if (this.#aborted !== undefined || this.#hasEnded) this.#steps.stop(this.#aborted?.reason)
    return this.#steps
  }
}

function isSleep(error: unknown): boolean {
  return hasCode(error, 'JOB_ASLEEP')
}

function encodeOrRefuse(kind: ValueKind, value: unknown): Uint8Array {
  return refusing(() => encodeValue(kind, value))
}

/** Another attempt would fail at the same value. */
function refusing<Value>(convert: () => Value): Value {
  try {
    return convert()
  } catch (error) {
    throw new Refusal((error as Error).message)
  }
}
