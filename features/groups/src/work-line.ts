// Runs tasks one after the other, at once or after a delay. After a failure of a store that does
// not recover, it runs nothing more, because the content of the store is unknown until it is read
// again.

import { type Clock, describeError, type Logger, Mutex, type Timer } from '@myelin/base'

export class WorkLine {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #timers = new Map<string, Timer>()
  readonly #mutex = new Mutex()
  #failure: unknown
  #isClosed = false

  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#clock = clock
    this.#logger = logger
  }

  run<Value>(work: () => Promise<Value>): Promise<Value> {
    return this.#mutex.run(() => {
      if (this.#failure !== undefined) throw this.#failure
      return work()
    })
  }

  /** Every later call fails with this error. */
  fail(error: unknown): void {
    this.#failure = error
  }

  isPlanned(name: string): boolean {
    return this.#timers.has(name)
  }

  /**
   * Calls `work` after a delay, instead of the previous plan with this name. `work` has to queue
   * itself.
   */
  plan(name: string, delayMs: number, work: () => Promise<void>): void {
    if (this.#isClosed) return
    this.#timers.get(name)?.cancel()
    const timer = this.#clock.setTimer(delayMs, () => {
      this.#timers.delete(name)
      if (this.#isClosed) return
      work().catch((error) => {
        this.#logger.log('warn', 'group-work-failed', { name, reason: describeError(error) })
      })
    })
    this.#timers.set(name, timer)
  }

  /** Resolves when running tasks have finished. */
  async close(): Promise<void> {
    this.#isClosed = true
    for (const timer of this.#timers.values()) timer.cancel()
    await this.#mutex.settled()
  }
}
