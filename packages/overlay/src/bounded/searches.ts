// Lookups for callers. Those for the same key share one, and the latest results are remembered.

import { type Clock, RecentMap } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Finding, Kademlia } from '../kademlia/kademlia.ts'
import type { Key } from '../kademlia/keys.ts'
import { searchesAtOnceMax, searchesMax, searchesWaitingMax } from './limits.ts'

export interface SearchesParts {
  readonly clock: Clock
  readonly kademlia: Kademlia
  /** Whether a lookup would find nothing only because this agent is still joining. */
  isJoining(): boolean
  /** Called for each result. */
  found(key: Key): void
  /** Checks the result of a search before its callers get it. */
  check(key: Key, done: () => void): void
}

export interface SearchResult extends Omit<Finding, 'asked' | 'answerers'> {
  providers: Finding['providers']
  readonly isAnswered: boolean
  /** When its lookup ended, on the monotonic clock. */
  readonly atMs: number
}

export class Searches {
  readonly #parts: SearchesParts
  readonly #results = new RecentMap<Key, SearchResult>(searchesMax)
  readonly #callers = new Map<Key, (() => void)[]>()
  readonly #running = new Set<Key>()
  #lookups = 0
  #isClosed = false

  constructor(parts: SearchesParts) {
    this.#parts = parts
  }

  last(key: Key): SearchResult | undefined {
    return this.#results.peek(key)
  }

  isAwaited(key: Key): boolean {
    return (this.#callers.get(key)?.length ?? 0) > 0
  }

  /** If too many searches wait, it ends at once, without a result. */
  search(key: Key, done?: () => void): void {
    const callers = this.#callers.get(key) ?? []
    this.#callers.set(key, callers)
    if (done !== undefined) callers.push(done)
    const isRefused = this.#callers.size > searchesWaitingMax && callers.length <= 1
    if (this.#isClosed || (isRefused && !this.#running.has(key))) this.#release(key)
    else this.resume()
  }

  keep(key: Key, finding: Finding): void {
    const { providers, isCrowded, attachments } = finding
    const [isAnswered, atMs] = [finding.answerers.length > 0, this.#parts.clock.monotonicMs()]
    this.#results.delete(key)
    this.#results.take(key, () => ({ providers, isCrowded, attachments, isAnswered, atMs }))
    this.#parts.found(key)
  }

  /** Takes a member that has failed out of the results, or it would be tried again and again. */
  forget(agent: AgentId): void {
    for (const result of this.#results.values())
      result.providers = result.providers.filter((one) => one.agent !== agent)
  }

  /** Starts the lookups that may start now. */
  resume(): void {
    const { kademlia, isJoining, check } = this.#parts
    for (const key of this.#callers.keys()) {
      if (this.#lookups >= searchesAtOnceMax || isJoining()) return
      if (this.#running.has(key)) continue
      this.#running.add(key)
      this.#lookups += 1
      kademlia.find({ key, purpose: 'read' }, (finding) => {
        this.#lookups -= 1
        this.keep(key, finding)
        check(key, () => {
          this.#running.delete(key)
          this.#release(key)
        })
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
