// The steps and waits of a handler in this process, as promises.
//
// One promise settles at a time, in the order of the outcomes, and the handler runs as far as it can
// before the next. When only open calls are left, the job goes to sleep. Their promises then settle only
// if the run stays in memory until it wakes, so a sleep runs no `catch` or `finally` of the handler.

import { AsyncResource } from 'node:async_hooks'
import type { Clock, Tracer } from '@myelin/base'
import { Refusal } from '@myelin/fabric'
import { cancelledJob, hasCode, type JobError, jobError, lostLease } from '../errors.ts'
import { chainOf } from '../handler-errors.ts'
import type { StepOptions } from '../options.ts'
import { decodeValue } from '../values.ts'
import { ObservedPromise } from './observed-promise.ts'
import type { Decision, StepReplay } from './replay.ts'
import { ReplayGrace } from './replay-grace.ts'
import type { Outcome } from './run-journal.ts'
import type { StepEnding } from './step-calls.ts'
import { causeFrom, lendStacks } from './step-errors.ts'
import { currentStep, type ExecutionParts, StepExecution } from './step-execution.ts'

interface Call extends PromiseWithResolvers<unknown> {
  readonly promise: ObservedPromise
  readonly name: string
  /** The span in which the handler has called it. */
  readonly trace: string | undefined
  /** The asynchronous context of that call. A retry or a wake-up would otherwise bring its own. */
  readonly scope: AsyncResource
  parse?: ((value: unknown) => Promise<unknown>) | undefined
  step?: Pick<ExecutionParts, 'work' | 'options'>
  isChild?: boolean | undefined
  hasBegun?: boolean
  wasOpen?: boolean
  /** How its function has last ended in this run. */
  ending?: StepEnding
  /** What its promise has rejected with. */
  error?: Error
}

export interface StepsParts {
  readonly id: string
  readonly replay: StepReplay
  readonly clock: Clock
  readonly tracer: Tracer
  /** That of the present attempt. */
  trace(): string | undefined
  /** See `GraceParts`. */
  sleepDelayMs(): number
  /** Whether the handler could go on after a sleep. */
  isResumable(): boolean
  /** Called when the handler is to learn that it only cleans up. */
  cancelled(reason: JobError): void
}

export class HandlerSteps {
  /** The number of outcomes that the handler has got. */
  delivered = 0
  readonly #parts: StepsParts
  readonly #replay: StepReplay
  readonly #grace: ReplayGrace
  readonly #unsettled = new Set<Call>()
  readonly #failed: Call[] = []
  readonly #open = new Map<string, Call>()
  readonly #running = new Set<StepExecution>()
  readonly #ready: { readonly call: Call; readonly outcome: Outcome }[] = []
  /** Calls that the handler has made while a retry was pending. */
  readonly #deferred: (() => void)[] = []
  /** The number of calls that the handler has made. */
  #called = 0
  #isSorted = true
  /** That of the last outcome that the handler has got. */
  #lastOrder = 0
  /** Calls whose outcome may yet come before those that are ready, and pauses of the handler. */
  #holds = 0
  #retryMs: number | undefined
  #isRetryOfSteps = true
  #isScheduled = false
  #hasNews = false
  #isAsleep = false
  #draining: PromiseWithResolvers<void> | undefined
  #catchingUp: PromiseWithResolvers<void> | undefined
  #hasFailed = false
  #stopped: { readonly reason: unknown } | undefined

  constructor(parts: StepsParts) {
    this.#parts = parts
    this.#replay = parts.replay
    this.#grace = new ReplayGrace({ ...parts, expired: () => this.#schedule() })
    this.#replay.onNews = () => {
      this.#hasNews = true
      this.#schedule()
    }
  }

  step(name: string, work: () => unknown, options: StepOptions | undefined): Promise<unknown> {
    return this.#call(name, async (call) => {
      if (typeof work !== 'function') throw jobError('JOB_INPUT', 'a step needs a function')
      call.step = { work, options }
      return await this.#replay.begin(name, options)
    })
  }

  /** With `parse`, the handler gets what that makes of the value. */
  wait(
    name: string,
    decide: (replay: StepReplay, trace: string | undefined) => Promise<Decision>,
    { parse, isChild }: Pick<Call, 'parse' | 'isChild'> = {},
  ): Promise<unknown> {
    return this.#call(name, (call) => {
      Object.assign(call, { parse, isChild })
      return decide(this.#replay, call.trace)
    })
  }

  retryAfter(delayMs: number): Promise<unknown> {
    const step = currentStep.getStore()
    const isOfStep = step !== undefined && this.#running.has(step)
    const reason = jobError('JOB_ASLEEP', `the job ${this.#parts.id} goes to sleep for a retry`)
    if (step?.isAbandoned) return ObservedPromise.reject(reason)
    this.#retryMs = Math.max(this.#retryMs ?? 0, typeof delayMs === 'number' ? delayMs : Number.NaN)
    this.#isRetryOfSteps &&= isOfStep
    this.#schedule()
    if (!isOfStep) return this.#newCall('').promise
    step.postpone(reason)
    return ObservedPromise.reject(reason)
  }

  /** The handler is not idle before this has settled. */
  hold(wait: Promise<unknown>): void {
    const release = (): void => {
      this.#holds -= 1
      this.#schedule()
    }
    this.#holds += 1
    wait.then(release, release)
  }

  /** The job has woken, and its run was still in memory. */
  resume(): void {
    this.#isAsleep = false
    this.#retryMs = undefined
    this.#askAgain(this.#deferred.splice(0))
  }

  /** The calls whose errors are this one, or its causes. */
  callsBehind(thrown: unknown): readonly string[] {
    const chain = chainOf(thrown)
    return this.#failed.filter(({ error }) => chain.includes(error)).map(({ name }) => name)
  }

  /** Whether the handler awaits a call that has not ended, and does not only listen to it. */
  get isAwaiting(): boolean {
    return this.#open.values().some(({ promise }) => promise.isAwaited)
  }

  /**
   * Call it when the handler has returned. It finishes the steps and children that nothing awaits, and rejects with
   * a failure that nothing has caught. One that is awaited has lost a race, unless it has not even begun.
   */
  async finish(): Promise<void> {
    if (this.isRetrying || this.#stopped !== undefined) return
    for (const { step, hasBegun, wasOpen, name, promise } of this.#unsettled)
      if (step && promise.isAwaited && !hasBegun && !wasOpen && !this.#replay.knows(name)) {
        // Otherwise it would begin now, as the steps beside a failure are finished.
        this.stop()
        throw new Refusal(`the step "${name}" has not run, because its handler does not await it`)
      }
    for (let left = this.#unawaited(); left.length > 0; left = this.#unawaited())
      await Promise.all(left.map((one) => (one.isObserved ? one.catch(() => {}) : one)))
    await this.catchUp()
  }

  /** The handler has ended. Resolves when the branches that it has left have come to all stored calls, or cannot. */
  async catchUp(): Promise<void> {
    if (this.#replay.unreached === undefined || this.#stopped || this.isRetrying) return
    this.#catchingUp = Promise.withResolvers()
    this.#schedule()
    await this.#catchingUp.promise
    this.#catchingUp = undefined
  }

  /** Call it when the handler has ended. It begins no more steps, and resolves when those that run are stored. */
  async drain({ hasFailed }: { readonly hasFailed: boolean }): Promise<void> {
    this.#hasFailed = hasFailed
    if (this.#stopped !== undefined) return
    this.#draining = Promise.withResolvers()
    this.#schedule()
    await this.#draining.promise
  }

  get isRetrying(): boolean {
    return this.#retryMs !== undefined
  }

  /** The calls reject with the reason. Without one, and in a sleep, they never settle. */
  stop(reason?: unknown): void {
    this.#stopped ??= { reason: hasCode(reason, 'JOB_ASLEEP') ? undefined : reason }
    this.#grace.stop()
    this.#catchingUp?.resolve()
    this.#draining?.resolve()
    for (const step of this.#running) step.abandon(reason ?? lostLease(this.#parts.id))
    if (this.#stopped.reason !== undefined)
      for (const { reject } of this.#unsettled) reject(this.#stopped.reason)
    this.#unsettled.clear()
  }

  #unawaited(): readonly ObservedPromise[] {
    const work = [...this.#unsettled, ...this.#failed].filter((one) => one.step ?? one.isChild)
    return work.map(({ promise }) => promise).filter(({ isAwaited }) => !isAwaited)
  }

  #newCall(name: string): Call {
    const trace = this.#parts.tracer.active()
    const scope = new AsyncResource('myelin.step')
    const call = { name, trace, scope, ...ObservedPromise.withResolvers<unknown>() } as Call
    this.#unsettled.add(call)
    if (this.#stopped !== undefined) this.stop()
    return call
  }

  #call(name: string, decide: (call: Call) => Promise<Decision>): Promise<unknown> {
    const call = this.#newCall(name)
    const step = currentStep.getStore()
    this.#called += 1
    const ask = async (): Promise<void> => {
      if (step?.isAbandoned && this.#stopped === undefined)
        return call.reject(jobError('JOB_INPUT', 'a step cannot contain another step or a wait'))
      if (step !== undefined && this.#running.has(step))
        throw jobError('JOB_INPUT', 'a step cannot contain another step or a wait')
      if (this.#stopped || this.#draining) return
      if (this.isRetrying) return void this.#deferred.push(() => call.scope.runInAsyncScope(begin))
      this.#take(call, await decide(call))
    }
    const begin = (): void => this.hold(ask().catch(this.#fail))
    begin()
    return call.promise
  }

  #take(call: Call, decision: Decision): void {
    call.wasOpen ||= decision === 'open'
    if (decision === 'open') this.#open.set(call.name, call)
    else if (decision === 'run')
      this.#stopped ?? void call.scope.runInAsyncScope(this.#run, this, call).catch(this.#fail)
    else {
      this.#ready.push({ call, outcome: decision })
      this.#isSorted = false
    }
  }

  /** The calls in `later` are made after those that are due. */
  #askAgain(later: readonly (() => void)[] = []): void {
    this.#hasNews = false
    const ask = async (): Promise<void> => {
      const names = await this.#replay.due()
      if (this.#stopped !== undefined) return
      for (const name of names) {
        const call = this.#open.get(name)
        if (call === undefined) continue
        this.#open.delete(name)
        const asking = this.#replay.again(name).then((decision) => this.#take(call, decision))
        this.hold(asking.catch(this.#fail))
      }
      for (const begin of later) begin()
    }
    this.hold(ask().catch(this.#fail))
  }

  async #run(call: Call): Promise<void> {
    const { name } = call
    const { steps } = this.#replay
    const step = new StepExecution({
      ...(call.step as NonNullable<Call['step']>),
      clock: this.#parts.clock,
      attempt: steps.attemptOf(name),
      add: (part) => steps.add(name, part).catch((error: unknown) => this.#fail(error) ?? false),
    })
    call.hasBegun = true
    this.#running.add(step)
    const span = this.#parts.tracer.begin(`step ${name}`, {
      kind: 'internal',
      parent: call.trace ?? this.#parts.trace(),
      attributes: { 'myelin.job.id': this.#parts.id, 'myelin.step.attempt': steps.attemptOf(name) },
    })
    span.run(() => step.start())
    const ending = await step.ended
    span.end('result' in ending || step.isPostponed ? undefined : 'failed')
    if (this.#stopped !== undefined) return
    call.ending = ending
    if (step.isPostponed) this.#replay.postpone(name)
    const decision = step.isPostponed ? 'open' : await this.#replay.finish(name, ending)
    this.#take(call, decision)
    this.#running.delete(step)
    this.#schedule()
  }

  readonly #fail = (error: unknown): undefined => {
    if (this.#stopped === undefined) void this.#replay.fail(error)
  }

  #cancel(): void {
    const reason = cancelledJob(this.#parts.id)
    for (const step of this.#running) if (!step.isCleanUp) step.abort(reason)
    this.#parts.cancelled(reason)
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    const { clock } = this.#parts
    const advance = (): void => {
      this.#isScheduled = false
      try {
        if (this.#stopped === undefined && this.#holds === 0 && !this.#isAsleep) this.#advance()
      } catch (error) {
        this.#fail(error)
      }
    }
    if (clock.deferLast === undefined) clock.setTimer(0, advance)
    else clock.deferLast(advance)
  }

  #advance(): void {
    // A handler that is still being replayed has yet to enter the block that cleans up.
    const isReplayed = this.#running.size > 0 || this.#lastOrder >= this.#replay.lastOrder
    if (this.#replay.isCancelled && isReplayed) this.#cancel()
    if (this.#hasNews && !this.#draining && !this.isRetrying) this.#askAgain()
    if (this.#holds > 0) return
    if (!this.#isSorted) this.#ready.sort((a, b) => b.outcome.order - a.outcome.order)
    this.#isSorted = true
    if (this.#replay.unreached === undefined && this.#catchingUp) this.#catchingUp.resolve()
    // Otherwise a race with a timer would have another winner than in the earlier run.
    const isEarly =
      this.#ready.findLast(({ call }) => !this.#grace.isEarly(call.name)) === undefined
    const isIdle = this.#running.size === 0 && (this.#unsettled.size > 0 || this.#catchingUp)
    if (isEarly && isIdle && !this.#draining && !this.isRetrying)
      if (this.#grace.lasts(this.#called + this.delivered)) return
    const next = this.#ready.pop()
    if (next !== undefined) this.#settle(next.call, next.outcome)
    else if (this.#catchingUp !== undefined) this.#catchingUp.resolve()
    else if (this.#running.size > 0) return
    else if (this.#retryMs !== undefined && !this.#hasFailed) this.#sleep(this.#retryMs)
    else if (this.#draining !== undefined) this.#draining.resolve()
    else if (this.#unsettled.size > 0) this.#sleep(undefined)
  }

  #sleep(retryMs: number | undefined): void {
    this.#grace.stop()
    const isResumable = this.#draining === undefined && this.#parts.isResumable()
    if (retryMs === undefined) this.#replay.suspend({ isResumable })
    else this.#replay.retryAfter(retryMs, { isOfSteps: this.#isRetryOfSteps, isResumable })
    this.#isAsleep = true
  }

  #settle(call: Call, { call: kind, value: bytes, fault, isRefusal, from, order }: Outcome): void {
    this.#lastOrder = order
    const value = decodeValue('step result', bytes)
    this.delivered += 1
    this.#replay.deliver(call.name)
    this.#unsettled.delete(call)
    this.#schedule()
    if (fault === undefined && call.parse)
      return void this.hold(
        call.scope.runInAsyncScope(call.parse, undefined, value).then(call.resolve, call.reject),
      )
    if (fault === undefined)
      return void call.resolve(kind === 'receive' ? from && { value, from } : value)
    const copy = kind === 'step' ? causeFrom(value) : undefined
    lendStacks(copy, thrownIn(call.ending))
    this.#failed.push(call)
    call.promise.whenObserved(() => this.#replay.observe(call.name))
    if (fault.code === 'JOB_CANCELLED' && this.#replay.isCancelled) this.#cancel()
    call.error = isRefusal ? new Refusal(fault.message) : jobError(fault.code, fault.message, copy)
    call.reject(call.error)
  }
}

function thrownIn(ending: StepEnding | undefined): unknown {
  return ending !== undefined && 'thrown' in ending ? ending.thrown : undefined
}
