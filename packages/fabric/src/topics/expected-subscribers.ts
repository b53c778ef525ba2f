// The peers that subscribed in the publisher's last run. The first publication for one of them calls
// it and waits for its list. A peer that does not come is forgotten, so it delays only once.

import { type Clock, withDeadline } from '@myelin/base'
import type { Connections } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import { rememberedPatternsMax, rememberedSubscribersMax, subscriberReturnMs } from '../limits.ts'
import type { ListExchange } from './list-exchange.ts'
import type { TopicMemory } from './ports.ts'
import { isOwnTopic, isTopicPattern, TopicTable } from './topic.ts'

/** How often a wait checks for a session of the peer, which sends no list if it has no subscriptions. */
const checkMs = 250
/** A subscriber that starts together with its publisher may miss the first call. */
const callAgainMs = 2000

export interface ExpectedParts {
  readonly clock: Clock
  readonly closing: AbortSignal
  readonly lists: ListExchange
  connections(): Connections
}

interface Expected {
  readonly agent: AgentId
  readonly patterns: readonly string[]
  readonly settled: PromiseWithResolvers<void>
  isAwaited: boolean
}

export class ExpectedSubscribers {
  readonly #parts: ExpectedParts
  readonly #expected = new Map<AgentId, Expected>()
  readonly #table = new TopicTable<Expected>()
  /** The peers that have a record, the oldest first. */
  readonly #remembered = new Set<AgentId>()
  #memory: TopicMemory | undefined

  constructor(parts: ExpectedParts) {
    this.#parts = parts
  }

  get isEmpty(): boolean {
    return this.#expected.size === 0
  }

  restore(memory: TopicMemory): void {
    this.#memory = memory
    for (const [agent, stored] of memory.stored('subscriber')) {
      const all: unknown[] = Array.isArray(stored) ? stored : []
      const patterns = all.filter((one) => typeof one === 'string').filter(isTopicPattern)
      const expected = { agent, patterns, settled: Promise.withResolvers<void>(), isAwaited: false }
      this.#remembered.add(agent)
      this.#expected.set(agent, expected)
      for (const pattern of patterns) this.#table.add(pattern, expected)
    }
  }

  /** Undefined if no subscriber of the topic is missing. Never rejects. */
  await(topic: string): Promise<unknown> | undefined {
    const missing = this.#table.of(topic)
    if (missing.size === 0 || isOwnTopic(topic)) return undefined
    return Promise.all(
      [...missing].map((expected) => {
        if (!expected.isAwaited) void this.#awaitOne(expected)
        return expected.settled.promise
      }),
    )
  }

  /** Called with the present subscriptions of a peer. */
  listed(agent: AgentId, all: Iterable<string>): void {
    this.#settle(agent)
    const memory = this.#memory
    if (memory === undefined) return
    const patterns: string[] = []
    for (const pattern of memory.mayRemember(agent) ? all : [])
      if (!isOwnTopic(pattern) && patterns.push(pattern) > rememberedPatternsMax) break
    const wasRemembered = this.#remembered.delete(agent)
    if (patterns.length === 0) {
      if (wasRemembered) memory.changed('subscriber', agent, () => undefined, true)
      return
    }
    this.#remembered.add(agent)
    const stored = patterns.length > rememberedPatternsMax ? ['*'] : patterns
    memory.changed('subscriber', agent, () => stored, true)
    const [oldest = agent] = this.#remembered
    if (this.#remembered.size > rememberedSubscribersMax) this.listed(oldest, [])
  }

  async #awaitOne(expected: Expected): Promise<void> {
    const { clock, closing, lists } = this.#parts
    const { agent, settled } = expected
    const connections = this.#parts.connections()
    const isMissing = () => this.#expected.has(agent) && !closing.aborted
    expected.isAwaited = true
    const endMs = clock.monotonicMs() + subscriberReturnMs
    const calls = new AbortController()
    let callMs = 0
    while (isMissing() && clock.monotonicMs() < endMs && this.#memory?.mayRemember(agent)) {
      const link = connections.links.get(agent)
      const exchange = link && lists.pending(link)
      if (link !== undefined && exchange === undefined) break
      if (link === undefined && clock.monotonicMs() >= callMs && connections.mayFind(agent)) {
        callMs = clock.monotonicMs() + callAgainMs
        connections.link(agent, { signal: calls.signal }).catch(() => {})
      }
      const news = Promise.race([settled.promise, exchange ?? settled.promise])
      const limit = { clock, signal: closing, timeoutMs: checkMs, what: 'a subscriber' }
      await withDeadline(news, limit).catch(() => {})
    }
    calls.abort()
    if (isMissing()) this.listed(agent, [])
    else this.#settle(agent)
  }

  #settle(agent: AgentId): void {
    const expected = this.#expected.get(agent)
    if (expected === undefined) return
    this.#expected.delete(agent)
    for (const pattern of expected.patterns) this.#table.remove(pattern, expected)
    expected.settled.resolve()
  }
}
