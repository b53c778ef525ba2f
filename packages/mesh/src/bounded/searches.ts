// Lookups for callers. Those for the same key share one, and the latest results are remembered.

import { type Clock, RecentMap } from '@myelin/base'
import type { Finding, Kademlia } from '../kademlia/kademlia.ts'
import type { Key } from '../kademlia/keys.ts'
import { searchesAtOnceMax, searchesMax } from './limits.ts'

export interface SearchesParts {
  readonly clock: Clock
  readonly kademlia: Kademlia
  /** Whether a lookup would find nothing only because this agent is still joining. */
  isJoining(): boolean
  found(key: Key, finding: Finding): void
}

export interface SearchResult extends Finding {
  /** When its lookup ended, on the monotonic clock. */
  readonly atMs: number
}

export class Searches {
  readonly #parts: SearchesParts
  readonly #results = new RecentMap<Key, SearchResult>(searchesMax)
  readonly #callers = new Map<Key, (() => void)[]>()
  readonly #running = new Set<Key>()
  #isClosed = false

  constructor(parts: SearchesParts) {
    this.#parts = parts
  }

  last(key: Key): SearchResult | undefined {
    return this.#results.peek(key)
  }

  isRunning(key: Key): boolean {
    return this.#callers.has(key)
  }

  search(key: Key, done: () => void): void {
    const callers = this.#callers.get(key)
    if (callers === undefined) this.#callers.set(key, [done])
    else callers.push(done)
    if (this.#isClosed) this.#release(key)
    else this.resume()
  }

  keep(key: Key, finding: Finding): void {
    const atMs = this.#parts.clock.monotonicMs()
    this.#results.delete(key)
    this.#results.take(key, () => ({ ...finding, atMs }))
    this.#parts.found(key, finding)
  }

  /** Starts the lookups that may start now. */
  resume(): void {
    const { kademlia, isJoining } = this.#parts
    for (const key of this.#callers.keys()) {
      if (this.#running.size >= searchesAtOnceMax || isJoining()) return
      if (this.#running.has(key)) continue
      this.#running.add(key)
      kademlia.find({ key, purpose: 'read' }, (finding) => {
        this.#running.delete(key)
        this.keep(key, finding)
        this.#release(key)
        this.resume()
      })
    }
  }

  close(): void {
    this.#isClosed = true
    for (const key of this.#callers.keys()) this.#release(key)
  }

  #release(key: Key): void {
    const callers = this.#callers.get(key) ?? []
    this.#callers.delete(key)
    for (const done of callers) done()
  }
}
