// One attempt whose handler is a program at the door. Its calls take effect in their order.

import type { RunningJob } from '../handler.ts'
import type { ValueKind } from '../values.ts'
import { programFailure } from './program-failure.ts'
import { fromProgram } from './program-values.ts'
import type { Finishing } from './protocol.ts'

interface Step {
  readonly parts: readonly unknown[]
  readonly taken: PromiseWithResolvers<void>
  /** Runs when the attempt has the parts before it, and settles `taken` in its place. */
  readonly save?: () => Promise<void>
}

type Ending = { readonly result: unknown } | { readonly error: unknown }

export class ProgramRun {
  readonly #job: RunningJob
  readonly #steps: Step[] = []
  readonly #finished = Promise.withResolvers<void>()
  readonly #over = Promise.withResolvers<void>()
  #ending: Ending | undefined
  /** Why no more parts or checkpoints are taken. */
  #failure: { readonly reason: unknown } | undefined
  #refusal: Error | undefined
  #wake: (() => void) | undefined

  constructor(job: RunningJob) {
    this.#job = job
  }

  /** The handler. It keeps its slot until the program has finished, also after an abort. */
  async *handle(): AsyncGenerator<unknown, unknown> {
    try {
      for (;;) {
        const step = this.#steps[0]
        if (step !== undefined) {
          yield* step.parts
          this.#steps.shift()
          step.taken.resolve(step.save?.())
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
    return this.#push({ parts: [], save: () => this.#job.save(checkpoint) })
  }

  /** Resolves when the attempt has the ending, and all parts before it. */
  async finish({ error, isFinal }: Finishing, packed: Uint8Array | undefined): Promise<void> {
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
    for (const { taken } of this.#steps.splice(0)) taken.reject(reason)
  }

  /** The program will say nothing more. */
  leave(): void {
    this.#ending ??= { error: 'its program has gone' }
    this.#finished.resolve()
    this.#wake?.()
  }

  #push(step: Omit<Step, 'taken'>): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure.reason
    const taken = Promise.withResolvers<void>()
    this.#steps.push({ ...step, taken })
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
