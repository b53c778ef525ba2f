// One call of a handler. It lasts for one attempt, or for several if it stays in memory while its job sleeps.

import { getEventListeners } from 'node:events'
import { equalBytes, type Tracer } from '@myelin/base'
import type { Contract } from '@myelin/base/contracts'
import { Refusal } from '@myelin/fabric'
import { asleep, hasCode } from './errors.ts'
import type { RunningJob } from './handler.ts'
import { isParts, type PartSink, streamParts } from './part-stream.ts'
import { declaredBy, parsedBy, refusal } from './queue-contracts.ts'
import { HandlerSteps } from './steps/handler-steps.ts'
import { Replay, type Verdict } from './steps/replay.ts'
import type { RunHost, RunTerms } from './steps/run-journal.ts'
import { currentStep } from './steps/step-execution.ts'
import { stepMethods } from './steps/step-methods.ts'
import { decodeValue, encodeValue, type ValueKind } from './values.ts'

/** What a handler needs whose program runs the steps itself. */
export interface Door {
  replay(): Replay
  /** Called when the run goes to sleep and stays in memory, and when it goes on. */
  onSleep?: () => void
  onWake?: () => void
}

export interface HandlerTerms extends RunTerms {
  readonly tracer: Tracer
  readonly contract?: Contract | undefined
  /** Only one with `decode` gets the second argument. */
  handler(job: RunningJob, door?: Door): unknown
  /** What the handler gets for its input and checkpoint. */
  readonly decode?: typeof decodeValue | undefined
}

export type RunEnd = { readonly result: Uint8Array } | { readonly error: unknown }

export interface HandlerHost extends RunHost {
  /** See `SleepDelays`. */
  sleepDelayMs(): number
  /** Called when the handler has ended, and its steps are stored. */
  ended(end: RunEnd): void
}

export class HandlerRun {
  readonly #terms: HandlerTerms
  readonly #door: Door = { replay: () => this.#openReplay() }
  #host: HandlerHost
  #replay: Replay | undefined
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
  /** While it sleeps in memory: the number of its parts. */
  #asleep: { readonly parts: number } | undefined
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

  /** Whether its job was cancelled, and only cleans up. */
  get isCancelled(): boolean {
    return this.#replay?.isCancelled === true
  }

  /** About the memory that its journal takes. */
  get bytes(): number {
    return this.#host.lease.input.length + (this.#replay?.bytes ?? 0)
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
      if (!this.isAborted) await this.#replay?.checkRefusal(end.error.message)
    }
    // Steps beside the one that has failed are paid for, so they are stored.
    if (this.#steps !== undefined) await this.#steps.drain({ hasFailed: true })
    this.#hasEnded = true
    this.#replay?.stopWatching()
    this.#steps?.stop()
    this.#host.ended(end)
  }

  /** See `Replay.verdictOn`. */
  verdictOn(error: string): Verdict | undefined {
    return this.#replay?.verdictOn(error)
  }

  abort(reason: unknown): void {
    if (this.#aborted !== undefined) return
    this.#aborted = { reason }
    this.#replay?.stopWatching()
    this.#steps?.stop(reason)
    this.#stop?.abort(reason)
  }

  /** Its job sleeps, and the run is over. */
  drop(): void {
    const { clock } = this.#terms
    if (this.#stop !== undefined && !this.isAborted) {
      const unwound = (): void => {
        this.#isUnwinding = false
      }
      this.#isUnwinding = true
      if (clock.deferLast === undefined) clock.setTimer(0, unwound)
      else clock.deferLast(unwound)
    }
    this.abort(asleep(this.#host.lease.id))
  }

  /** Its job goes to sleep. A program at the door unwinds its handler then, so that cannot go on. */
  whenGoingOn(callback: () => void): void {
    if (this.#terms.decode === undefined && !this.#hasReturned) this.#onGoingOn = callback
  }

  /** Its job sleeps, and the run may go on. */
  keep(): void {
    this.#asleep = { parts: this.#host.reports.nextIndex }
    this.#door.onSleep?.()
  }

  /** Reads what the journal has gained. False if the handler has to begin again. It never rejects. */
  async prepare(host: HandlerHost): Promise<boolean> {
    const { lease } = host
    const parts = this.#asleep?.parts ?? Infinity
    if (lease.checkpoint !== undefined || lease.parts < parts) return false
    if (this.isAborted || !equalBytes(lease.input, this.#host.lease.input)) return false
    const isSame = await this.#replay?.resume(host).catch(() => false)
    return isSame === true && !this.isAborted
  }

  /** Call it when `prepare` has resolved with true. */
  resume(host: HandlerHost): void {
    host.reports.continueAt(this.#asleep?.parts ?? 0)
    this.#host = host
    this.#asleep = undefined
    this.#onGoingOn = undefined
    this.#steps?.resume()
    this.#door.onWake?.()
  }

  async #work(): Promise<Uint8Array> {
    const { handler, decode, contract } = this.#terms
    if (this.#host.lease.journal?.length) await this.#openReplay().load()
    if (this.#aborted !== undefined) throw this.#aborted.reason
    const job = this.#describe()
    if (contract !== undefined)
      Object.assign(job, { input: await parsedBy(contract, ['input', job.input], refusal) })
    const returned = await (decode ? handler(job, this.#door) : handler(job))
    const value = isParts(returned) ? await streamParts(returned, this.#sink()) : returned
    this.#return()
    if (this.#steps !== undefined) await this.#steps.finish()
    if (this.#replay !== undefined && !this.isAborted && !this.#steps?.isRetrying)
      await this.#replay.checkEnd()
    let result = encodeOrRefuse('result', value)
    if (contract !== undefined && !this.#steps?.isRetrying)
      result = await declaredBy(contract, ['output', result], refusal)
    // A step that has lost a race may still be running.
    if (this.#steps?.isRetrying) await this.#steps.drain({ hasFailed: false })
    this.#steps?.stop()
    return result
  }

  /** A handler that goes on by itself during a sleep has awaited something that the journal does not have. */
  #act(error?: unknown): void {
    const callback = this.#onGoingOn
    // A handler that awaits a wait and its signal together ends at each sleep.
    const isAborted = this.#isUnwinding || [error, Object(error).cause].some(isSleep)
    this.#onGoingOn = undefined
    if (!(isAborted && this.#steps?.isAwaiting)) callback?.()
    if (this.#asleep !== undefined) this.drop()
  }

  #return(error?: unknown): void {
    this.#act(error)
    this.#hasReturned = true
  }

  #describe(): RunningJob {
    const { id, from, submitter, input, checkpoint } = this.#host.lease
    const { decode = decodeValue, queue } = this.#terms
    const { step, sleep, receive, child, retryAfter } = stepMethods(() => this.#openSteps())
    const current = (): HandlerHost => {
      this.#hasReadAttempt ||= currentStep.getStore() === undefined
      return this.#host
    }
    const traceOf = () => this.#host.trace
    const signalOf = () => this.#signal
    return {
      id,
      queue,
      from,
      submitter,
      get attempt() {
        return current().lease.attempt
      },
      get fence() {
        return current().lease.fence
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
    if (this.#asleep !== undefined) this.drop()
    const { lease, reports } = this.#host
    void this.#replay?.storeCaught()
    if (!this.isAborted && !this.#hasEnded) this.#replayOf().noteCheckpoint()
    const saving = (async () => await reports.save(encodeValue('checkpoint', value)))()
    // A handler may leave the promise alone. The loss of its lease must not end the process then.
    saving.catch((error: unknown) => {
      if (hasCode(error, 'JOB_INPUT'))
        this.#terms.logger.log('warn', 'job-checkpoint-refused', {
          job: lease.id,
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
        this.#act()
        return this.isAborted
      },
      add: (part) => {
        const { reports } = this.#host
        this.#replay?.output.catchUp()
        reports.add(encodeOrRefuse('part', part))
        return reports.isFull ? reports.room() : undefined
      },
      paused: (wait) => this.#steps?.hold(wait),
    }
  }

  #openReplay(): Replay {
    this.#act()
    return this.#replayOf()
  }

  #replayOf(): Replay {
    this.#replay ??= new Replay(this.#terms, this.#host)
    return this.#replay
  }

  #openSteps(): HandlerSteps {
    const replay = this.#openReplay()
    this.#steps ??= new HandlerSteps({
      id: this.#host.lease.id,
      replay,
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
      logger.log('warn', 'job-call-after-end', { queue, job: this.#host.lease.id })
    if (this.#aborted !== undefined || this.#hasEnded) this.#steps.stop(this.#aborted?.reason)
    return this.#steps
  }
}

function isSleep(error: unknown): boolean {
  return hasCode(error, 'JOB_ASLEEP')
}

export function encodeOrRefuse(kind: ValueKind, value: unknown): Uint8Array {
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
