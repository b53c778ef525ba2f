// Lets readers wait for the changes of jobs at a broker.

import type { Listening, Stored } from './broker.ts'
import type { BrokerLink } from './broker-link.ts'
import { lingerMs, rereadMs } from './limits.ts'

/** Gets the new record, or undefined if there may be one. */
type Reader = (stored: Stored | undefined) => void

interface Watch {
  readonly listening: Listening
  readonly readers: Set<Reader>
}

export interface News extends Disposable {
  /** The latest change since the last call. Undefined if the job has to be read again. */
  next(signal: AbortSignal | undefined): Promise<Stored | undefined>
}

export class JobNews {
  readonly #link: BrokerLink
  readonly #watches = new Map<string, Watch>()
  /** Watches stay for a moment, since a reader of parts comes back at once. */
  readonly #idle = new Set<string>()

  constructor(link: BrokerLink) {
    this.#link = link
    link.resets.add(() => {
      for (const { readers } of this.#watches.values()) for (const read of readers) read(undefined)
    })
  }

  get hasReaders(): boolean {
    return this.#watches.size > 0
  }

  async follow(name: string): Promise<News> {
    const { clock } = this.#link
    const { listening, readers } = this.#watchOf(name)
    let latest: { readonly stored: Stored | undefined } | undefined
    let wake = () => {}
    const reader: Reader = (stored) => {
      latest = { stored }
      wake()
    }
    const next: News['next'] = async (signal) => {
      signal?.throwIfAborted()
      if (latest === undefined) {
        const { promise, resolve } = Promise.withResolvers<void>()
        const woken = () => resolve()
        const timer = clock.setTimer(rereadMs, woken)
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
      if (readers.delete(reader) && readers.size === 0) this.#rest(name)
    }
    readers.add(reader)
    try {
      await this.#link.use(() => listening.ready)
    } catch (error) {
      leave()
      throw error
    }
    return { next, [Symbol.dispose]: leave }
  }

  #watchOf(name: string): Watch {
    const known = this.#watches.get(name)
    if (known !== undefined) return known
    const readers = new Set<Reader>()
    const listening = this.#link.broker.onChange(name, (stored) => {
      for (const read of readers) read(stored)
    })
    this.#watches.set(name, { listening, readers })
    return { listening, readers }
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
