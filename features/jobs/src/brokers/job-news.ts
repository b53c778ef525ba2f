// Lets readers wait for the changes of jobs at a broker.

import { atEndOfTurn } from '@myelin/base'
import type { Listening, Stored } from './broker.ts'
import type { BrokerLink } from './broker-link.ts'
import { echoMs, lingerMs, rereadMs } from './limits.ts'
import type { Found } from './record-store.ts'

/** Gets the new record, or undefined if there may be one. */
type Reader = (stored: Stored | undefined) => void

interface Watch {
  readonly listening: Listening
  readonly readers: Set<Reader>
  /** The revision of the last news, or infinity if some may have been missed. */
  latest: number
  submitted?: Found | undefined
}

export interface News extends Disposable {
  /** The job as this agent has just submitted it, if it has not changed since. */
  readonly submitted: Found | undefined
  /** The latest change since the last call. Undefined if the job has to be read again. */
  next(signal: AbortSignal | undefined): Promise<Stored | undefined>
}

export class JobNews {
  readonly #link: BrokerLink
  readonly #watches = new Map<string, Watch>()
  /** Watches stay for a moment, since a reader of parts comes back at once. */
  readonly #idle = new Set<string>()
  #readersCount = 0
  #leftMs = Number.NEGATIVE_INFINITY

  constructor(link: BrokerLink) {
    this.#link = link
    link.resets.add(() => {
      for (const watch of this.#watches.values()) {
        watch.latest = Infinity
        for (const read of watch.readers) read(undefined)
      }
    })
  }

  /** Also true for a moment after the last one has left. */
  get hasReaders(): boolean {
    return this.#readersCount > 0 || this.#link.clock.monotonicMs() - this.#leftMs < lingerMs
  }

  /**
   * An agent that waits for jobs will probably wait for a new one too. So a watch begins while the
   * record is being written, and the reader need not read that.
   */
  async expect(name: string, writing: Promise<Found | undefined>): Promise<Found | undefined> {
    if (!this.hasReaders) return await writing
    const watch = this.#watchOf(name)
    this.#rest(name)
    // The write goes first, since a worker waits for it.
    atEndOfTurn(this.#link.clock, () => void watch.listening.ready.catch(() => {}))
    watch.submitted = await writing
    return watch.submitted
  }

  async follow(name: string): Promise<News> {
    const { clock } = this.#link
    const watch = this.#watchOf(name)
    const { listening, readers } = watch
    const submitted = watch.latest <= (watch.submitted?.revision ?? 0) ? watch.submitted : undefined
    watch.submitted = undefined
    let latest: { readonly stored: Stored | undefined } | undefined
    let wake = () => {}
    // The job may have ended before the subscription began, unless that has brought any news.
    let isDoubted = submitted !== undefined
    const reader: Reader = (stored) => {
      latest = { stored }
      wake()
    }
    const next: News['next'] = async (signal) => {
      signal?.throwIfAborted()
      if (latest === undefined) {
        const { promise, resolve } = Promise.withResolvers<void>()
        const woken = () => resolve()
        const timer = clock.setTimer(isDoubted && watch.latest === 0 ? echoMs : rereadMs, woken)
        isDoubted = false
        wake = woken
        signal?.addEventListener('abort', woken)
        await promise
        signal?.removeEventListener('abort', woken)
        timer.cancel()
      }
      const stored = latest?.stored
      latest = undefined
      return stored
    }
    const leave = () => {
      if (!readers.delete(reader)) return
      this.#readersCount -= 1
      this.#leftMs = clock.monotonicMs()
      if (readers.size === 0) this.#rest(name)
    }
    this.#readersCount += 1
    readers.add(reader)
    try {
      await this.#link.use(() => listening.ready)
    } catch (error) {
      leave()
      throw error
    }
    return { submitted, next, [Symbol.dispose]: leave }
  }

  #watchOf(name: string): Watch {
    const known = this.#watches.get(name)
    if (known !== undefined) return known
    const readers = new Set<Reader>()
    const listening = this.#link.broker.onChange(name, (stored) => {
      watch.latest = Math.max(watch.latest, stored.revision)
      for (const read of readers) read(stored)
    })
    const watch: Watch = { listening, readers, latest: 0 }
    this.#watches.set(name, watch)
    return watch
  }

  #rest(name: string): void {
    if (this.#idle.size === 0) this.#link.clock.setTimer(lingerMs, () => this.#dropIdle())
    this.#idle.add(name)
  }

  #dropIdle(): void {
    for (const name of this.#idle) {
      const watch = this.#watches.get(name)
      if (watch?.readers.size !== 0) continue
      watch.listening[Symbol.dispose]()
      this.#watches.delete(name)
    }
    this.#idle.clear()
  }
}
