// Lets a run learn of messages, of the ends of children and of the time while its steps are running.

import type { Timer } from '@myelin/base'
import type { RunJournal } from './run-journal.ts'

export interface WatchParts {
  readonly journal: RunJournal
  /** The earliest time at which an open call may end, by the clock of the backend. */
  untilMs(): number
  /** Whether an open call needs news from others. */
  listens(): boolean
  /** Called when the journal has been read on. */
  heard(): void
  failed(error: unknown): void
}

/** A keeper that answers at once without news must not keep its worker busy, in ms. */
const emptyPauseMs = 100

export class JournalWatch {
  readonly #parts: WatchParts
  readonly #stop = new AbortController()
  #isListening = false
  #timer: { readonly atMs: number; readonly timer: Timer } | undefined

  constructor(parts: WatchParts) {
    this.#parts = parts
  }

  /** Call it when a call has opened, with its time, or without one to consider all. */
  update(atMs: number = this.#parts.untilMs()): void {
    if (this.#stop.signal.aborted) return
    const { journal, listens } = this.#parts
    if (!this.#isListening && listens()) void this.#listen()
    if (atMs >= (this.#timer?.atMs ?? Infinity)) return
    this.#timer?.timer.cancel()
    const timer = journal.terms.clock.setTimer(Math.max(1, atMs - journal.nowMs), async () => {
      await this.#read(undefined)
      if (this.#timer?.timer === timer) this.#timer = undefined
      this.update()
    })
    this.#timer = { atMs, timer }
  }

  stop(): void {
    this.#timer?.timer.cancel()
    this.#stop.abort()
  }

  async #listen(): Promise<void> {
    const { journal, listens } = this.#parts
    this.#isListening = true
    while (!this.#stop.signal.aborted && listens()) {
      const known = journal.index.entries.length
      await this.#read(known)
      if (journal.index.entries.length === known)
        await new Promise<void>((resolve) => journal.terms.clock.setTimer(emptyPauseMs, resolve))
    }
    this.#isListening = false
  }

  async #read(after: number | undefined): Promise<void> {
    const { journal, heard, failed } = this.#parts
    const { signal } = this.#stop
    try {
      const view = await journal.ask(async ({ news }) => {
        signal.throwIfAborted()
        return await news(after, signal)
      })
      if (view === undefined || signal.aborted) return this.stop()
      await journal.load(view, journal.terms.clock.monotonicMs())
      if (!signal.aborted) heard()
    } catch (error) {
      if (!signal.aborted) failed(error)
      this.stop()
    }
  }
}
