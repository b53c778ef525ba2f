// Opens a store again after a failure, as on a full disk, until that works or the store is closed.

import type { Clock, Timer } from '@myelin/base'

export interface ReopenerParts {
  readonly clock: Clock
  pauseMs(): number
  /** Throws while the file cannot be used. */
  open(): unknown
  failed?(error: unknown): void
  reopened?(): void
}

export class Reopener {
  readonly #parts: ReopenerParts
  #timer: Timer | undefined
  #isStopped = false

  constructor(parts: ReopenerParts) {
    this.#parts = parts
  }

  /** Call it after a failure. It replaces an attempt that has not begun. */
  start(): void {
    this.#timer?.cancel()
    if (this.#isStopped) return
    const { clock, pauseMs, open, failed, reopened } = this.#parts
    this.#timer = clock.setTimer(pauseMs(), async () => {
      try {
        const opening = open()
        // A store that opens at once gets no other write before `reopened`.
        if (opening instanceof Promise) await opening
      } catch (error) {
        failed?.(error)
        return this.start()
      }
      if (!this.#isStopped) reopened?.()
    })
  }

  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }
}
