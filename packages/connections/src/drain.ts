// The first phase of every close: the program takes no more work, and what it has begun ends.
// Features, stores and sessions stay open meanwhile, because that work may still need them.

import { type Clock, withDeadline } from '@myelin/base'
import { FabricError } from './errors.ts'
import { drainMsDefault } from './limits.ts'

/** Closes a worker. `drainMs` is undefined unless the user has set the limit. */
type WorkerClose = (drainMs: number | undefined) => Promise<unknown>

export class Drain {
  readonly #clock: Clock
  readonly #begun = new AbortController()
  readonly #over = new AbortController()
  readonly #workers = new Set<WorkerClose>()
  #running = 0
  #idle: (() => void) | undefined
  #ended: Promise<void> | undefined
  #endMs = Number.POSITIVE_INFINITY

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Aborts when the drain begins. */
  get signal(): AbortSignal {
    return this.#begun.signal
  }

  /** Aborts when the drain has ended. Streamed answers get this one, because a signal cuts them off. */
  get endSignal(): AbortSignal {
    return this.#over.signal
  }

  /** What is left of its time, for the later phases of the close. */
  get leftMs(): number {
    return Math.max(0, this.#endMs - this.#clock.monotonicMs())
  }

  /** Counts a handler, or the body of a loop, until `end`. */
  begin(): void {
    this.#running += 1
  }

  end(): void {
    this.#running -= 1
    if (this.#running === 0) this.#idle?.()
  }

  /** The drain calls `close` and awaits it, so a worker keeps the limit itself. */
  addWorker(close: WorkerClose): Disposable {
    this.#workers.add(close)
    return { [Symbol.dispose]: () => void this.#workers.delete(close) }
  }

  /** Never rejects. A later call joins the first. */
  run(drainMs: number | undefined): Promise<void> {
    if (this.#ended !== undefined) return this.#ended
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#ended = promise
    this.#endMs = this.#clock.monotonicMs() + (drainMs ?? drainMsDefault)
    this.#begun.abort(new FabricError('FABRIC_CLOSED', 'the agent is closing'))
    void Promise.allSettled(Array.from(this.#workers, (close) => close(drainMs)))
      .then(() => this.#awaitHandlers())
      .then(() => this.#over.abort(this.signal.reason))
      .then(resolve)
    return promise
  }

  async #awaitHandlers(): Promise<void> {
    if (this.#running === 0 || this.leftMs === 0) return
    const idle = new Promise<void>((resolve) => (this.#idle = resolve))
    const limit = { clock: this.#clock, timeoutMs: this.leftMs, what: 'the handlers' }
    await withDeadline(idle, limit).catch(() => {})
  }
}
