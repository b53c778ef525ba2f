// The steps of one run: whether each runs now, and what its end means.

import { emptyBytes, withoutCauses } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import { retryDelayMs } from '../attempt-rules.ts'
import { hasCode, type JobError, jobError } from '../errors.ts'
import type { StepTerms } from '../journal.ts'
import * as limits from '../limits.ts'
import type { StepOptions } from '../options.ts'
import { encodeValue } from '../values.ts'
import type { Output } from './entries.ts'
import { type FailedAttempt, noteEntry } from './notes.ts'
import type { ReplayedParts } from './replayed-parts.ts'
import type { Look, OpenCall, Outcome, RunJournal } from './run-journal.ts'
import { causeFrom, describeCause, lendStacks } from './step-errors.ts'

export interface StepFailure {
  readonly error: string
  readonly thrown: unknown
  readonly isRefusal: boolean
  /** Whether another attempt would fail in the same way. */
  readonly isLasting?: boolean
}

export type StepEnding = { readonly result: unknown } | StepFailure

interface Step {
  readonly request: StepOptions
  failures: number
  /** The end of the delay after its last failure, until the journal has that. */
  retryMs: number
  running: { parts: Output['parts'][number][]; bytes: number; startMs: number } | undefined
  /** Why a part could not be stored. */
  refusal?: JobError | undefined
}

export const limitRemark = 'a step waits for the rate limit'

export class StepCalls {
  /** The error of the last step that waits for another attempt, if that is one of the job too. */
  pendingFailure: JobError | undefined
  /** Why the last step waits. */
  remark: string | undefined
  /** The calls whose failures no other attempt of the job would fix. */
  readonly spent: Set<string> = new Set()
  readonly #journal: RunJournal
  readonly #output: ReplayedParts
  readonly #steps = new Map<string, Step>()
  /** When each rate limit that has refused a start may have one again. */
  readonly #limitedMs = new Map<string, number>()
  readonly #unlimited = new Set<string>()
  #terms: Promise<StepTerms | undefined> | undefined
  #runningCount = 0
  /** From this time on no step begins, so that the run ends for a step that needs a new one. */
  #restartMs = Infinity

  constructor(journal: RunJournal, output: ReplayedParts) {
    this.#journal = journal
    this.#output = output
  }

  get isAnyRunning(): boolean {
    return this.#runningCount > 0
  }

  /** Whether a step waits for a rate limit. */
  get isLimited(): boolean {
    return this.#limitedMs.values().some((untilMs) => untilMs > this.#journal.knownMs)
  }

  call(name: string, request: StepOptions): Look {
    if (request.isCleanUp && !this.#journal.terms.cleansUp)
      throw jobError('JOB_INPUT', `the clean-up "${name}" needs a worker with the option cleansUp`)
    if (request.rateLimit === this.#journal.terms.queue)
      throw jobError(
        'JOB_INPUT',
        `the step "${name}" has the rate limit of its own queue, which its wake-ups would use up; choose another name`,
      )
    const step: Step = { request, failures: 0, retryMs: 0, running: undefined }
    return () => this.#look(name, step)
  }

  /** Counts from 1. */
  attemptOf(name: string): number {
    return (this.#steps.get(name)?.failures ?? 0) + 1
  }

  /** Takes a part of a running step. False if it cannot be stored, which fails the step. */
  async add(name: string, part: unknown): Promise<boolean> {
    const { reports } = this.#journal.host
    const step = this.#running(name)
    const value = this.#stored(name, limits.stepPartBytes, () => encodeValue('part', part))
    if (value === undefined) return false
    this.#output.flush()
    step.running.parts.push({ index: reports.nextIndex, value })
    reports.add(value)
    if (reports.isFull) await reports.room()
    return true
  }

  async finish(name: string, ending: StepEnding): Promise<Outcome | OpenCall> {
    const step = this.#running(name)
    const { parts, startMs } = step.running
    const { host, terms } = this.#journal
    const value =
      'result' in ending
        ? this.#stored(name, 0, () => encodeValue('step result', ending.result))
        : undefined
    const { checkpointAt } = host.reports
    const output = parts.length === 0 ? undefined : { fence: host.lease.fence, checkpointAt, parts }
    const source = Math.round(terms.clock.monotonicMs() - startMs)
    const { refusal } = step
    this.#stop(name)
    if (value !== undefined)
      return await this.#journal.decide('step', name, { value, output, source })
    if (this.#isCancelled(step)) return await this.#journal.decideCancelled('step', name)
    const failure = refusal ? lastingFailure(refusal) : (ending as StepFailure)
    return await this.#fail(name, step, { ...failure, output, durationMs: source })
  }

  /** The step has asked for a retry of the run, and runs again after that. */
  postpone(name: string): OpenCall {
    const { running, request } = this.#running(name)
    const needsRestart = running.parts.length > 0
    const start = { isCleanUp: request.isCleanUp === true, isOnce: false }
    if (request.attempts === 1) void this.#journal.append(noteEntry('start', name, start))
    this.#stop(name)
    return { isOpen: true, untilMs: () => Infinity, hasNews: () => true, needsRestart }
  }

  async #look(name: string, step: Step): ReturnType<Look> {
    const journal = this.#journal
    const outcome = journal.index.outcomeOf(name)
    if (outcome?.output !== undefined) this.#output.begin(outcome.output)
    if (outcome !== undefined) return outcome
    if (this.#isCancelled(step)) return await journal.decideCancelled('step', name)
    const { countedFailures = 0, failures, isCutOff } = journal.index.calls.get(name) ?? {}
    if (isCutOff) return await this.#cutOff(name)
    const last = countedFailures > 0 ? failures?.at(-1) : undefined
    if (last?.isLast) return await this.#giveUp(name, last, undefined)
    step.failures = Math.max(step.failures, countedFailures)
    const delay = this.#delayOf(name, step)
    if (delay.untilMs() > journal.knownMs) {
      this.remark = last?.message ?? this.remark
      return delay
    }
    if (this.#restartMs <= journal.nowMs || journal.host.isClosing())
      return { ...delay, needsRestart: true }
    const { rateLimit, attempts, isCleanUp = false } = step.request
    const held = !isCleanUp && journal.heldBack()
    if (held) return held
    await journal.goOn()
    const limited = rateLimit && (await journal.inTurn(() => this.#takeStart(rateLimit)))
    if (limited) return { ...delay, untilMs: () => limited }
    const isOnce = attempts === 1
    // A step that is cut off may have had its effect, so changed code must not pass over it.
    if (isOnce || isCleanUp || !journal.index.calls.has(name))
      await journal.append(noteEntry('start', name, { isCleanUp, isOnce }))
    step.running = { parts: [], bytes: 0, startMs: journal.terms.clock.monotonicMs() }
    step.refusal = undefined
    this.#steps.set(name, step)
    this.#runningCount += 1
    return 'run'
  }

  async #fail(
    name: string,
    step: Step,
    failure: StepFailure & Pick<FailedAttempt, 'durationMs'> & Pick<Outcome, 'output'>,
  ): Promise<Outcome | OpenCall> {
    const { thrown, isRefusal, isLasting = false, output, durationMs } = failure
    const journal = this.#journal
    const isShared = journal.terms.sharesStacks(journal.host.lease)
    const error = isShared ? failure.error : withoutCauses(failure.error)
    // The error that the handler gets is made of what is stored, and so lacks the causes too.
    if (!isShared && Object(thrown).cause !== undefined) {
      const facts = { queue: journal.terms.queue, job: journal.host.lease.id, step: name }
      journal.terms.logger.log('warn', 'job-handler-failed', {
        ...facts,
        ...exceptionFields(thrown),
      })
    }
    const text = isRefusal ? error : `the step "${name}" has failed: ${error}`
    const message = text.slice(0, limits.reasonLengthMax).toWellFormed()
    const described = describeCause(thrown, isShared ? undefined : 0)
    const encoded = encodeValue('step result', described)
    const cause = encoded.length <= limits.causeBytesMax ? encoded : emptyBytes
    const { request } = step
    this.#terms ??= journal.ask((services) => services.stepTerms())
    const terms = await this.#terms
    const own = request.attempts ?? terms?.attempts
    const attempts = isLasting || (isRefusal && own !== undefined) ? 1 : own
    step.failures += 1
    const isLast = step.failures >= (attempts ?? Infinity)
    const firstMs = request.backoffMs ?? terms?.backoffMs ?? limits.backoffMsDefault
    const delayMs =
      attempts === undefined || isLast
        ? undefined
        : Math.min(retryDelayMs(step.failures, firstMs, journal.terms.random), limits.spanMsMax)
    const attempt = { message, cause, durationMs, delayMs, isLast, isRefusal }
    const storing = journal.append(noteEntry('attempt', name, attempt))
    if (delayMs === undefined) return await this.#giveUp(name, attempt, output)
    await storing
    step.retryMs = journal.nowMs + delayMs
    this.remark = message
    if (terms?.attempts !== undefined) {
      const copy = causeFrom(described)
      lendStacks(copy, thrown)
      this.pendingFailure = jobError('JOB_STEP', message, copy)
    }
    // Its parts can only be replaced by a run that yields all parts again.
    if (output !== undefined) this.#restartMs = Math.min(this.#restartMs, step.retryMs)
    return { ...this.#delayOf(name, step), needsRestart: output !== undefined }
  }

  #cutOff(name: string): Promise<Outcome> {
    const message = `the step "${name}" was cut off in its only attempt, and may have had its effect`
    const attempt = {
      message,
      cause: emptyBytes,
      durationMs: 0,
      delayMs: undefined,
      isLast: true,
      isRefusal: false,
    }
    void this.#journal.append(noteEntry('attempt', name, attempt))
    return this.#giveUp(name, attempt, undefined)
  }

  #giveUp(name: string, last: FailedAttempt, output: Output | undefined): Promise<Outcome> {
    const { message, cause: value, durationMs: source, isLast, isRefusal } = last
    if (isLast) this.spent.add(name)
    const fault = { code: 'JOB_STEP', message } as const
    return this.#journal.decide('step', name, { fault, isRefusal, value, source, output })
  }

  #delayOf(name: string, step: Step): OpenCall {
    const untilMs = (): number => {
      const { countedFailures = 0, deadlineMs = 0 } = this.#journal.index.calls.get(name) ?? {}
      return countedFailures >= step.failures ? deadlineMs : step.retryMs
    }
    return { isOpen: true, isStep: true, isCleanUp: step.request.isCleanUp, untilMs }
  }

  /** Resolves with the time of the next try, or with undefined if the step may start. */
  async #takeStart(limit: string): Promise<number | undefined> {
    const journal = this.#journal
    if ((this.#limitedMs.get(limit) ?? 0) <= journal.knownMs) {
      const answer = await journal.ask(async (services) => [await services.takeStart(limit)])
      if (answer === undefined)
        throw jobError('JOB_INPUT', 'the keeper of the queue has no rate limits for steps')
      const [waitMs] = answer
      if (waitMs === undefined && !this.#unlimited.has(limit)) {
        this.#unlimited.add(limit)
        journal.terms.logger.log('warn', 'job-step-unlimited', {
          queue: journal.terms.queue,
          limit,
        })
      }
      if (!waitMs) return undefined
      this.#limitedMs.set(limit, journal.nowMs + waitMs)
    }
    this.remark = `${limitRemark} "${limit}"`
    return this.#limitedMs.get(limit)
  }

  #isCancelled({ request }: Step): boolean {
    return this.#journal.index.isCancelled && request.isCleanUp !== true
  }

  /** Undefined if the step has a value that cannot be stored. */
  #stored(name: string, extraBytes: number, encode: () => Uint8Array): Uint8Array | undefined {
    const step = this.#running(name)
    try {
      const value = encode()
      step.running.bytes += value.length + extraBytes
      if (step.running.bytes <= limits.stepBytesMax) return step.refusal ? undefined : value
      throw jobError('JOB_INPUT', `its result and parts exceed ${limits.stepBytesMax} bytes`)
    } catch (error) {
      if (!hasCode(error, 'JOB_INPUT')) throw error
      step.refusal ??= error
      return undefined
    }
  }

  #running(name: string): Step & { readonly running: NonNullable<Step['running']> } {
    const step = this.#steps.get(name)
    if (step?.running === undefined) throw jobError('JOB_INPUT', 'that step is not running')
    return step as Step & { running: NonNullable<Step['running']> }
  }

  #stop(name: string): void {
    this.#steps.delete(name)
    this.#runningCount -= 1
  }
}

/** The failure of a step with a value that cannot be stored. */
export function lastingFailure(refusal: JobError): StepFailure {
  return { error: refusal.message, thrown: refusal, isRefusal: false, isLasting: true }
}
