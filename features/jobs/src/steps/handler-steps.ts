// The steps and waits of a handler in this process, as promises.
//
// One promise settles at a time, in the order of the outcomes, and the handler runs as far as it can
// before the next. When only open waits are left, the job goes to sleep. Their promises then never
// settle, so no `catch` or `finally` of the handler runs.

import { AsyncLocalStorage } from 'node:async_hooks'
import type { Clock } from '@myelin/base'
import { Refusal } from '@myelin/fabric'
import { hasCode, jobError } from '../errors.ts'
import type { JobSteps } from '../handler.ts'
import { reasonOf, redactedReasonOf } from '../handler-errors.ts'
import { childTermsOf } from '../job-order.ts'
import { isParts, streamParts } from '../part-stream.ts'
import { decodeValue } from '../values.ts'
import { ObservedPromise } from './observed-promise.ts'
import type { Outcome, Replay, StepEnding } from './replay.ts'

interface Call extends PromiseWithResolvers<unknown> {
  readonly promise: ObservedPromise
  readonly name: string
  /** What its function has thrown in this run. */
  cause?: unknown
}

const currentStep = new AsyncLocalStorage<Call>()

/** `open` is called by the first of them that the handler uses. */
export function stepMethods(open: () => HandlerSteps): JobSteps {
  return {
    step: (name, work) => open().step(name, work),
    sleep: (name, time) => open().wait(name, (replay) => replay.sleep(name, time)),
    receive: (name, options) =>
      open().wait(name, (replay) => replay.receive(name, options, open().delivered)),
    child: (name, queue, input, options) =>
      open().wait(name, (replay) => replay.child(name, childTermsOf(queue, input, options))),
    retryAfter: (delayMs) => open().retryAfter(delayMs),
  } as JobSteps
}

export class HandlerSteps {
  /** The number of outcomes that the handler has got. */
  delivered = 0
  readonly #replay: Replay
  readonly #clock: Clock
  readonly #unsettled = new Set<Call>()
  readonly #running = new Set<Call>()
  readonly #ready: { readonly call: Call; readonly outcome: Outcome }[] = []
  #isSorted = true
  /** Calls whose outcome may yet come before those that are ready, and pauses of the handler. */
  #holds = 0
  #retryMs: number | undefined
  #isRetryOfSteps = true
  #isScheduled = false
  #draining: PromiseWithResolvers<void> | undefined
  #hasFailed = false
  #stopped: { readonly reason: unknown } | undefined

  constructor(replay: Replay, clock: Clock) {
    this.#replay = replay
    this.#clock = clock
  }

  step(name: string, work: () => unknown): Promise<unknown> {
    return this.#call(name, async (call) => {
      if (typeof work !== 'function') throw jobError('JOB_INPUT', 'a step needs a function')
      const stored = await this.#replay.begin(name)
      if (stored === undefined && this.#stopped === undefined) void this.#run(call, work)
      return stored
    })
  }

  wait(name: string, decide: (replay: Replay) => Promise<Outcome | undefined>): Promise<unknown> {
    return this.#call(name, () => decide(this.#replay))
  }

  retryAfter(delayMs: number): Promise<unknown> {
    this.#retryMs = Math.max(this.#retryMs ?? 0, typeof delayMs === 'number' ? delayMs : Number.NaN)
    if (!this.#running.delete(currentStep.getStore() as Call)) this.#isRetryOfSteps = false
    this.#schedule()
    return this.#newCall('').promise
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
    this.#draining?.resolve()
    if (this.#stopped.reason !== undefined)
      for (const { reject } of this.#unsettled) reject(this.#stopped.reason)
    this.#unsettled.clear()
  }

  #newCall(name: string): Call {
    const call = { name, ...ObservedPromise.withResolvers<unknown>() } as Call
    this.#unsettled.add(call)
    if (this.#stopped !== undefined) this.stop()
    return call
  }

  #call(name: string, decide: (call: Call) => Promise<Outcome | undefined>): Promise<unknown> {
    const call = this.#newCall(name)
    const ask = async (): Promise<void> => {
      if (this.#running.has(currentStep.getStore() as Call))
        throw jobError('JOB_INPUT', 'a step cannot contain another step or a wait')
      if (this.#stopped || this.#draining || this.isRetrying) return
      const outcome = await decide(call)
      if (outcome !== undefined) this.#enqueue(call, outcome)
    }
    this.hold(ask().catch(this.#fail))
    return call.promise
  }

  async #run(call: Call, work: () => unknown): Promise<void> {
    const isStopped = (): boolean => this.#stopped !== undefined || !this.#running.has(call)
    const add = (part: unknown) => this.#replay.add(call.name, part).catch(this.#fail)
    this.#running.add(call)
    const ending = await currentStep.run(call, async (): Promise<StepEnding> => {
      try {
        const given = await work()
        const sink = { clock: this.#clock, isStopped, add }
        return { result: isParts(given) ? await streamParts(given, sink) : given }
      } catch (error) {
        call.cause = error
        const isRefusal = error instanceof Refusal
        return { error: isRefusal ? reasonOf(error.message) : redactedReasonOf(error), isRefusal }
      }
    })
    if (isStopped()) return
    await this.#replay.finish(call.name, ending).then((one) => this.#enqueue(call, one), this.#fail)
    this.#running.delete(call)
    this.#schedule()
  }

  readonly #fail = (error: unknown): void => {
    if (this.#stopped === undefined) this.#replay.fail(error)
  }

  #enqueue(call: Call, outcome: Outcome): void {
    this.#ready.push({ call, outcome })
    this.#isSorted = false
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    const advance = (): void => {
      this.#isScheduled = false
      try {
        if (this.#stopped === undefined && this.#holds === 0) this.#advance()
      } catch (error) {
        this.#fail(error)
      }
    }
    if (this.#clock.deferLast === undefined) this.#clock.setTimer(0, advance)
    else this.#clock.deferLast(advance)
  }

  #advance(): void {
    if (!this.#isSorted) this.#ready.sort((a, b) => b.outcome.order - a.outcome.order)
    this.#isSorted = true
    const next = this.#ready.pop()
    if (next !== undefined) this.#settle(next.call, next.outcome)
    else if (this.#running.size > 0) return
    else if (this.#retryMs !== undefined && !this.#hasFailed)
      this.#replay.retryAfter(this.#retryMs, { isOfSteps: this.#isRetryOfSteps })
    else if (this.#draining !== undefined) this.#draining.resolve()
    else if (this.#unsettled.size > 0) this.#replay.suspend()
  }

  #settle(call: Call, { call: kind, value: bytes, fault, isRefusal, from }: Outcome): void {
    const value = decodeValue('step result', bytes)
    this.delivered += 1
    this.#replay.deliver(call.name)
    this.#unsettled.delete(call)
    if (fault !== undefined) call.promise.whenObserved(() => this.#replay.observe(call.name))
    if (fault === undefined) call.resolve(kind === 'receive' ? from && { value, from } : value)
    else if (isRefusal) call.reject(new Refusal(fault.message))
    else call.reject(jobError(fault.code, fault.message, call.cause))
    this.#schedule()
  }
}
