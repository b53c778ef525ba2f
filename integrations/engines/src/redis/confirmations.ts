// Waits until the replicas of one primary have what it has. Callers share one `WAIT`.
//
// `WAIT` blocks its connection, so it has its own. It covers only what came before the last write of
// that connection, so the write counter is stored first.

import { type Clock, Mutex, type Timer } from '@myelin/base'
import * as limits from './limits.ts'
import type { Purpose, RedisSession } from './session.ts'
import type { WriteCounter } from './write-counter.ts'

export interface ConfirmationParts {
  readonly counter: WriteCounter
  readonly clock: Clock
  /** Nothing is confirmed with fewer replicas. */
  readonly replicasMin: number
}

const waiting: Purpose = { silenceMs: limits.silenceTicks * limits.tickMs }

export class Confirmations {
  readonly #session: RedisSession
  readonly #parts: ConfirmationParts
  readonly #waitMutex = new Mutex()
  #next: Promise<void> | undefined
  #countedMs = Number.NEGATIVE_INFINITY
  #timer: Timer | undefined

  constructor(session: RedisSession, parts: ConfirmationParts) {
    this.#session = session
    this.#parts = parts
  }

  /** Call it before a write. Returns whether the counter travels with that write. */
  begin(): boolean {
    this.#session.isWriting = true
    if (this.#wanted > 0 || this.#isCountedLately) return false
    this.#count()
    return true
  }

  /** Call it after the write. Without a replica there is nothing to wait for. */
  end(isCounted: boolean): Promise<void> | undefined {
    this.#session.signal.throwIfAborted()
    if (this.#wanted > 0) return this.#nextWait()
    if (!this.#isCountedLately) this.#count()
    else if (!isCounted)
      this.#timer ??= this.#parts.clock.setTimer(limits.counterGapMs, () => this.#count())
    return undefined
  }

  get #wanted(): number {
    const { lacks, replicas } = this.#session
    return Math.max(this.#parts.replicasMin, lacks === 'WAIT' ? 0 : replicas.count)
  }

  get #isCountedLately(): boolean {
    return this.#parts.clock.monotonicMs() - this.#countedMs < limits.counterGapMs
  }

  #count(): void {
    const { counter, clock } = this.#parts
    this.#timer?.cancel()
    this.#timer = undefined
    this.#countedMs = clock.monotonicMs()
    counter.store(this.#session.commands).then(
      ({ value }) => counter.confirm(value),
      (error: unknown) => this.#session.failed(error),
    )
  }

  /** A `WAIT` that is in progress may have begun before the caller's write. */
  #nextWait(): Promise<void> {
    if (this.#next !== undefined) return this.#next
    this.#next = this.#waitMutex.run(() => {
      this.#next = undefined
      return this.#wait()
    })
    return this.#next
  }

  async #wait(): Promise<void> {
    const [session, wanted, { counter, replicasMin }] = [this.#session, this.#wanted, this.#parts]
    const connection = await session.connectionFor(waiting)
    const { value, answer: reached } = await counter.store(connection, () =>
      connection.ask<number>(['WAIT', `${wanted}`, `${limits.replicaWaitMs}`]),
    )
    if (reached === undefined) session.lacks = 'WAIT'
    const count = reached ?? 0
    if (count < wanted) {
      // If the sentinels are out of reach too, we are probably cut off together with an old primary.
      await session.search()
      session.signal.throwIfAborted()
      session.replicas.reduce(count)
    }
    if (count < replicasMin)
      throw new Error(
        `${count} replicas have the write, and the address has replicas=${replicasMin}`,
      )
    counter.confirm(value)
  }
}
