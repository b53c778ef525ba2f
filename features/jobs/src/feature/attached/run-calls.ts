// The calls that an attached program makes about one run. They take effect in their order. Parts
// are sent in batches, and the handler does not wait for each.

import type { DoorMethods, ProgramDoor } from '@myelin/feature'
import { hasCode, type JobError } from '../../errors.ts'
import { batchLength, bytesOf } from '../../job-rules.ts'
import { unsentBytesMax, unsentPartsMax } from '../../limits.ts'
import type { JobMethods } from '../protocol.ts'
import { asJobError } from './job-calls.ts'

type RunMethod = 'job-step' | 'job-yield' | 'job-save' | 'job-finish'

export interface RunCallsParts {
  readonly door: ProgramDoor<JobMethods>
  readonly methods: DoorMethods<JobMethods>
  readonly run: number
  /** What calls fail with when the agent has gone. */
  readonly loss: JobError
  lost(): void
  /** Called when the agent has not taken a part. */
  refused(error: unknown): void
}

export class RunCalls {
  readonly #parts: RunCallsParts
  /** Parts that wait for the agent to confirm earlier ones. All belong to `#step`, or to the handler. */
  readonly #unsent: Uint8Array[] = []
  #step: string | undefined
  /** The parts that the agent has not confirmed, sent or not. */
  readonly #unconfirmed = { parts: 0, bytes: 0 }
  readonly #batches = new Set<Promise<void>>()

  constructor(parts: RunCallsParts) {
    this.#parts = parts
  }

  call<Method extends RunMethod>(
    method: Method,
    params: Omit<JobMethods[Method]['params'], 'run'>,
  ): Promise<JobMethods[Method]['result']> {
    this.#sendParts()
    return this.#send(method, params)
  }

  /** A promise resolves when there is room for more. */
  add(part: Uint8Array, step?: string): Promise<void> | undefined {
    if (step !== this.#step) this.#sendParts()
    this.#step = step
    this.#unsent.push(part)
    this.#unconfirmed.bytes += part.length
    if (++this.#unconfirmed.parts === 1) this.#sendParts()
    return this.#isFull ? this.#room() : undefined
  }

  /** Await it before an end is sent, so that no step or job is done without one of its parts. */
  confirmParts(): Promise<unknown> | undefined {
    this.#sendParts()
    return this.#batches.size > 0 ? Promise.all(this.#batches) : undefined
  }

  get #isFull(): boolean {
    const { parts, bytes } = this.#unconfirmed
    return parts >= unsentPartsMax || bytes >= unsentBytesMax
  }

  async #room(): Promise<void> {
    while (this.#isFull) await Promise.race(this.#batches)
  }

  #sendParts(): void {
    while (this.#unsent.length > 0) {
      const parts = this.#unsent.splice(0, batchLength(this.#unsent))
      const batch = this.#send('job-yield', { parts, step: this.#step })
        .catch(this.#parts.refused)
        .then(() => {
          this.#batches.delete(batch)
          this.#unconfirmed.parts -= parts.length
          this.#unconfirmed.bytes -= bytesOf(parts)
          this.#sendParts()
        })
      this.#batches.add(batch)
    }
  }

  #send<Method extends RunMethod>(
    method: Method,
    params: Omit<JobMethods[Method]['params'], 'run'>,
  ): Promise<JobMethods[Method]['result']> {
    const { door, methods, run, loss, lost } = this.#parts
    const all = { isExact: true, ...params, run } as JobMethods[Method]['params']
    return methods.call(method, all).catch((thrown: unknown) => {
      const error = asJobError(door, thrown)
      if (!hasCode(error, 'JOB_UNREACHABLE')) throw error
      lost()
      throw loss
    })
  }
}
