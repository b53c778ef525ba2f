// One attempt whose handler is a program at the door. Its calls take effect in their order.

import type { CallValues } from '@myelin/feature'
import { jobError } from '../errors.ts'
import type { RunningJob } from '../handler.ts'
import type { Door } from '../leased-run.ts'
import type { Replay } from '../steps/replay.ts'
import type { ValueKind } from '../values.ts'
import { programFailure } from './program-failure.ts'
import { takeStep } from './program-steps.ts'
import { fromProgram } from './program-values.ts'
import type { Finishing, StepAnswer, StepCall } from './worker-protocol.ts'

interface Call {
  readonly parts: readonly unknown[]
  readonly taken: PromiseWithResolvers<void>
  /** Runs when the attempt has the parts before it, and settles `taken` in its place. */
  readonly act?: () => Promise<void>
}

interface RunTerms {
  /** Whether its worker has passed `stepsVersion`. */
  readonly hasStepsVersion: boolean
  sendNews(): void
  /** Called with the `error` of `job-finish`, before that ends the attempt. */
  failing(error: string): void
}

type Ending = { readonly result: unknown } | { readonly error: unknown }

export class ProgramRun {
  readonly #job: RunningJob
  readonly #door: Door
  readonly #terms: RunTerms
  readonly #calls: Call[] = []
  readonly #finished = Promise.withResolvers<void>()
  readonly #over = Promise.withResolvers<void>()
  #ending: Ending | undefined
  /** Why no more parts or checkpoints are taken. */
  #failure: { readonly reason: unknown } | undefined
  #refusal: Error | undefined
  /** Whether the program has got `news` since its last `due`. */
  #hasNews = false
  #wake: (() => void) | undefined

  constructor(job: RunningJob, door: Door, terms: RunTerms) {
    this.#door = door
    this.#terms = terms
    this.#job = job
  }

  /** The handler. It keeps its slot until the program has finished, also after an abort. */
  async *handle(): AsyncGenerator<unknown, unknown> {
    try {
      for (;;) {
        const call = this.#calls[0]
        if (call !== undefined) {
          yield* call.parts
          // An abort meanwhile has rejected it, and nothing would handle a failure of `act`.
          if (this.#calls.shift() === call) call.taken.resolve(call.act?.())
        } else if (this.#ending !== undefined) break
        else await new Promise<void>((resolve) => (this.#wake = resolve))
      }
      if (this.#refusal !== undefined) throw this.#refusal
      if (this.#failure !== undefined) throw this.#failure.reason
      if ('error' in this.#ending) throw this.#ending.error
      return this.#ending.result
    } finally {
      await this.#finished.promise
      this.#over.resolve()
    }
  }

  /** Resolves when the attempt has room for more. */
  add(packed: readonly (Uint8Array | undefined)[]): Promise<void> {
    return this.#push({ parts: packed.map((part) => this.#orRefuse('part', part)) })
  }

  /** Resolves when the checkpoint is on disk. */
  save(packed: Uint8Array | undefined): Promise<void> {
    const checkpoint = fromProgram('checkpoint', packed)
    return this.#push({ parts: [], act: () => this.#job.save(checkpoint) })
  }

  step(asked: StepCall, values: CallValues): Promise<StepAnswer> {
    return this.replay(async (replay) => {
      // Such a program would take an open step for one that has to run.
      if (asked.action === 'begin' && !asked.isLive && !this.#terms.hasStepsVersion)
        throw jobError(
          'JOB_PROTOCOL',
          'this worker calls steps without isLive; upgrade it to version 2 of the protocol for steps',
        )
      if (asked.action === 'due') this.#hasNews = false
      const answer = await takeStep(replay, asked, values)
      return this.#hasNews ? { ...answer, hasNews: true } : answer
    })
  }

  /** Uses the steps of the job, after the parts so far. A failure ends the attempt. */
  async replay<Answer>(use: (replay: Replay) => Promise<Answer>): Promise<Answer> {
    let answer: Answer | undefined
    const act = async (): Promise<void> => {
      const replay = this.#door.replay()
      // That has dropped a run that was asleep, so no step of it may begin.
      if (this.#failure !== undefined) throw this.#failure.reason
      replay.onNews ??= () => {
        this.#hasNews = true
        this.#terms.sendNews()
      }
      try {
        answer = await use(replay)
      } catch (error) {
        await replay.fail(error)
        throw error
      }
    }
    await this.#push({ parts: [], act })
    return answer as Answer
  }

  /** Resolves when the attempt has the ending, and all parts before it. */
  async finish(
    { error, isFinal, failedCalls }: Finishing,
    packed: Uint8Array | undefined,
  ): Promise<void> {
    this.#door.failedCalls = failedCalls
    if (error !== undefined) this.#terms.failing(error)
    try {
      if (error === undefined) this.#ending = { result: this.#orRefuse('result', packed) }
      else this.#ending = { error: programFailure(error, isFinal === true) }
    } finally {
      this.leave()
    }
    await this.#over.promise
  }

  /** Calls that wait, and later ones, fail with the reason. */
  abort(reason: unknown): void {
    this.#failure ??= { reason }
    for (const { taken } of this.#calls.splice(0)) taken.reject(reason)
  }

  /** The program will say nothing more. */
  leave(): void {
    this.#ending ??= { error: 'its program has gone' }
    this.#finished.resolve()
    this.#wake?.()
  }

  #push(call: Omit<Call, 'taken'>): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure.reason
    const taken = Promise.withResolvers<void>()
    this.#calls.push({ ...call, taken })
    this.#wake?.()
    return taken.promise
  }

  /** Another attempt would fail at the same value. */
  #orRefuse(kind: ValueKind, packed: Uint8Array | undefined): unknown {
    try {
      return fromProgram(kind, packed)
    } catch (reason) {
      this.#failure ??= { reason }
      this.#refusal ??= programFailure((reason as Error).message, true)
      throw reason
    }
  }
}
