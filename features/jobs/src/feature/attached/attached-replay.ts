// The `Replay` of a run as an attached program uses it: by calls of `job-step`
// (spec/sdk-steps.md). It reads the stored calls first, and so answers those for finished
// steps and sleeps without a round trip.

import { describeError, emptyBytes, isDate } from '@myelin/base'
import type { JobOrder } from '../../backend.ts'
import { hasCode, JobError, type JobErrorCode, jobError } from '../../errors.ts'
import { detailsOf } from '../../handler-errors.ts'
import { stepBytesMax, stepPartBytes } from '../../limits.ts'
import {
  type ChildOptions,
  check,
  checkOptions,
  type ReceiveOptions,
  receiveRules,
  type StepOptions,
  stepName,
  stepRules,
} from '../../options.ts'
import { blankOutcome, type CallKind } from '../../steps/entries.ts'
import type { Unreached } from '../../steps/journal-fit.ts'
import type { Decision, StepReplay } from '../../steps/replay.ts'
import { lastingFailure, type StepEnding, type StepFailure } from '../../steps/step-calls.ts'
import { describeCause } from '../../steps/step-errors.ts'
import { encodeValue, replayedValue } from '../../values.ts'
import { failureText } from '../program-failure.ts'
import type { JobMethods } from '../protocol.ts'
import type { StepAnswer, StoredCall } from '../worker-protocol.ts'
import type { RunCalls } from './run-calls.ts'

type Request = Omit<JobMethods['job-step']['params'], 'run'>

export interface AttachedReplayParts {
  readonly calls: RunCalls
  /** Resolves with the reason when the run is aborted. */
  readonly aborted: Promise<unknown>
  abort(reason: JobError): void
  /** The job goes to sleep. `failure` is that of a step which waits for its next attempt. */
  suspending(sleep: { readonly isRetry: boolean; readonly failure?: StepFailure | undefined }): void
}

interface RunningStep {
  readonly attempt: number
  /** Of its parts, as the agent counts them. */
  bytes: number
  /** Why a part could not be stored. */
  refusal?: JobError
}

export class AttachedReplay implements StepReplay {
  onNews: (() => void) | undefined
  isCancelled = false
  lastOrder = 0
  readonly steps: StepReplay['steps'] = {
    attemptOf: (name) => this.#running.get(name)?.attempt ?? 1,
    add: (name, part) => this.#add(name, part),
  }
  readonly #parts: AttachedReplayParts
  readonly #stored = new Map<string, StoredCall>()
  /** The stored calls that the handler has yet to make, with the indexes of their first entries. */
  readonly #unreached = new Map<string, number>()
  readonly #called = new Map<string, CallKind>()
  readonly #running = new Map<string, RunningStep>()
  readonly #undelivered = new Set<string>()
  /** The calls that were answered from `#stored`, and that the agent does not know of yet. */
  readonly #replayed: string[] = []
  #retried: { readonly name: string; readonly failure: StepFailure } | undefined
  #graceMs = 0

  constructor(parts: AttachedReplayParts) {
    this.#parts = parts
  }

  get unreached(): Unreached | undefined {
    const [index] = this.isCancelled ? [] : this.#unreached.values()
    return index === undefined ? undefined : { index, graceMs: this.#graceMs }
  }

  async load(): Promise<void> {
    for (let cursor: number | undefined = 0; cursor !== undefined; ) {
      const page: StepAnswer = await this.#ask({ action: 'stored', cursor })
      for (const call of page.calls ?? []) {
        this.#stored.set(call.name, call)
        if (call.firstIndex !== undefined) this.#unreached.set(call.name, call.firstIndex)
      }
      this.#graceMs = page.graceMs ?? 0
      cursor = page.cursor
    }
  }

  indexOf(name: string): number | undefined {
    return this.#stored.get(name)?.index
  }

  knows(name: string): boolean {
    return this.#stored.has(name)
  }

  async begin(name: string, options: StepOptions | undefined): Promise<Decision> {
    if (options !== undefined) checkOptions('job.step', options, stepRules)
    return await this.#enter('step', name, { action: 'begin', options })
  }

  async sleep(name: string, time: number | Date): Promise<Decision> {
    // The agent refuses an invalid time, unless the sleep has stored its deadline.
    const when = isDate(time)
      ? { untilMs: Number.isNaN(time.getTime()) ? undefined : time.getTime() }
      : { delayMs: typeof time === 'number' ? time : Number.NaN }
    return await this.#enter('sleep', name, { action: 'sleep', ...when })
  }

  async receive(
    name: string,
    given: ReceiveOptions | undefined,
    delivered: number,
  ): Promise<Decision> {
    checkOptions('job.receive', given ?? {}, receiveRules)
    const { question = null, ...options } = given ?? {}
    const value =
      question === null
        ? undefined
        : encodeValue('question', this.knows(name) ? replayedValue(question) : question)
    return await this.#enter('receive', name, { action: 'receive', options, value, delivered })
  }

  async child(
    name: string,
    { queue, input: value, trace }: Omit<JobOrder, 'id' | 'keepMs'>,
    options: ChildOptions | undefined,
  ): Promise<Decision> {
    return await this.#enter('child', name, { action: 'child', queue, value, options, trace })
  }

  async finish(name: string, ending: StepEnding): Promise<Decision> {
    const { refusal } = this.#running.get(name) ?? {}
    const end = refusal ? lastingFailure(refusal) : encodedEnding(ending)
    const confirming = this.#parts.calls.confirmParts()
    if (confirming !== undefined) await confirming
    this.#running.delete(name)
    if (end instanceof Uint8Array) return await this.#decide(name, { action: 'finish', value: end })
    const decision = await this.#decide(name, {
      action: 'finish',
      error: failureText(end.error, detailsOf(end.thrown).stack),
      value: describeCause(end.thrown),
      isFinal: end.isRefusal,
      isLasting: end.isLasting,
    })
    if (decision === 'open') this.#retried = { name, failure: end }
    return decision
  }

  postpone(name: string): void {
    this.#running.delete(name)
    this.#tell({ action: 'postpone', name })
  }

  async due(): Promise<readonly string[]> {
    return (await this.#ask({ action: 'due' })).due ?? []
  }

  again(name: string): Promise<Decision> {
    if (this.#retried?.name === name) this.#retried = undefined
    return this.#decide(name, { action: 'again' })
  }

  deliver(name: string): void {
    if (this.#undelivered.delete(name)) this.#tell({ action: 'deliver', name })
  }

  observe(name: string): void {
    this.#tell({ action: 'observe', name })
  }

  stayAwake(): void {
    this.due().then(
      (names) => names.length > 0 && this.onNews?.(),
      (error: unknown) => this.fail(error),
    )
  }

  suspend({ isResumable }: { readonly isResumable: boolean }): void {
    this.#parts.suspending({ isRetry: false, failure: this.#retried?.failure })
    this.#retried = undefined
    this.#tell({ action: 'suspend', isResumable })
  }

  retryAfter(delayMs: number, terms: Parameters<StepReplay['retryAfter']>[1]): void {
    this.#parts.suspending({ isRetry: true })
    this.#tell({ action: 'retry', delayMs, ...terms })
  }

  fail(error: unknown): void {
    const reason = error instanceof JobError ? error : jobError('JOB_LOST', describeError(error))
    const isFinal = hasCode(reason, 'JOB_INPUT')
    this.#parts.calls
      .call('job-step', { action: 'fail', error: reason.message, isFinal })
      .catch(() => {})
    this.#parts.abort(reason)
  }

  /** Names the replayed calls to the agent. Call it before each other call about the run. */
  sendReplayed(): Promise<unknown> | undefined {
    if (this.#replayed.length === 0) return undefined
    const names = this.#replayed.splice(0)
    return this.#ask({ action: 'replayed', names }).catch((error: unknown) => this.fail(error))
  }

  async #enter(kind: CallKind, name: string, request: Request): Promise<Decision> {
    check('the name of a step or wait', stepName, name)
    const stored = this.#called.has(name) ? undefined : this.#stored.get(name)
    const isLast = this.#unreached.delete(name) && this.#unreached.size === 0
    this.#called.set(name, kind)
    if (stored?.kind !== kind) return await this.#decide(name, request)
    const { value, ...rest } = stored
    this.#stored.set(name, rest)
    this.#replayed.push(name)
    // New work that has waited for this call is due now.
    if (isLast) await this.sendReplayed()
    return this.#outcomeOf(name, { order: stored.order, value })
  }

  async #decide(name: string, request: Request): Promise<Decision> {
    const answer = await this.#ask({ ...request, name })
    if (answer.order !== undefined) return this.#outcomeOf(name, answer)
    if (answer.attempt === undefined) return 'open'
    this.#running.set(name, { attempt: answer.attempt, bytes: 0 })
    return 'run'
  }

  #outcomeOf(name: string, answer: StepAnswer): Decision {
    const { order = 0, value = emptyBytes, from, message = '', isFinal = false } = answer
    const code = answer.isAbandoned ? 'JOB_CANCELLED' : (answer.code as JobErrorCode | undefined)
    this.lastOrder = Math.max(this.lastOrder, order)
    if (answer.needsDelivery) this.#undelivered.add(name)
    return {
      ...blankOutcome,
      call: this.#called.get(name) as CallKind,
      order,
      value: value as Uint8Array,
      fault: code && { code, message },
      isRefusal: isFinal,
      ...(from && { from }),
    }
  }

  async #add(name: string, part: unknown): Promise<boolean> {
    const step = this.#running.get(name) as RunningStep
    let bytes: Uint8Array
    try {
      bytes = encodeValue('part', part)
    } catch (error) {
      step.refusal ??= error as JobError
      return false
    }
    await this.#parts.calls.add(bytes, name)
    // The agent fails the step at this part.
    step.bytes += bytes.length + stepPartBytes
    return step.bytes <= stepBytesMax
  }

  #tell(request: Request): void {
    this.#ask(request).catch((error: unknown) => this.fail(error))
  }

  async #ask(request: Request): Promise<StepAnswer> {
    void this.sendReplayed()
    try {
      const answer = await this.#parts.calls.call('job-step', request)
      this.isCancelled ||= answer.isCancelled === true
      this.lastOrder = Math.max(this.lastOrder, answer.lastOrder ?? 0)
      if (answer.hasNews) this.onNews?.()
      return answer
    } catch (error) {
      // The agent ends the run for such an error, and its `abort` says how.
      throw error instanceof JobError ? await this.#parts.aborted : error
    }
  }
}

function encodedEnding(ending: StepEnding): Uint8Array | StepFailure {
  if (!('result' in ending)) return ending
  try {
    return encodeValue('step result', ending.result)
  } catch (error) {
    return lastingFailure(error as JobError)
  }
}
