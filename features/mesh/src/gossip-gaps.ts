// Finds the publications of the mesh that have not arrived. Gossip arrives in any order, so a hole
// becomes a gap only after a wait. An author is asked for its position when either side returns.

import type { Clock, Timer } from '@myelin/base'
import { type GapListener, type Gaps, type TopicMemory, unsubscribedMs } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { GossipPosition } from './gossip-numbers.ts'

/** Members offer a message for three seconds. */
const lateMs = 4000
/** The news of a member that returns come together, and lead to one question. */
const askMs = 1000
/** Pairs of topic and type that are tracked for all authors together, and the holes of one. */
const trackedMax = 4096
const holesMax = 256

export interface GossipGapParts {
  readonly clock: Clock
  readonly gaps: Gaps
  readonly memory: TopicMemory
  ask(author: AgentId, position: GossipPosition): void
}

/** The counts from `first` to `last` are missing. */
interface Hole {
  first: number
  last: number
  readonly dueMs: number
}

interface Tracked {
  readonly topic: string
  readonly type: string
  run: number
  /** Publications of the run before may still arrive. */
  lastRun?: number
  count: number
  holes: Hole[]
  timer?: Timer | undefined
}

export class GossipGaps implements Disposable {
  readonly #parts: GossipGapParts
  /** By author, the oldest first, and by topic and type. */
  readonly #authors = new Map<AgentId, Map<string, Tracked>>()
  readonly #listeners = new Map<string, Set<GapListener>>()
  /** Topics whose subscriptions have ended. The next run continues them if the agent closes at once. */
  readonly #ended = new Map<string, Timer>()
  readonly #asking = new Map<AgentId, Timer>()
  readonly #unstored = new Set<AgentId>()
  #size = 0
  #isClosed = false

  constructor(parts: GossipGapParts) {
    this.#parts = parts
    for (const [author, stored] of parts.memory.stored('author'))
      for (const position of Array.isArray(stored) ? stored : [])
        if (isPosition(position)) this.#add(author, position)
  }

  listen(topic: string, listener: GapListener): Disposable {
    if (this.#ended.has(topic)) this.#forget(topic)
    const listeners = this.#listeners.get(topic) ?? new Set()
    this.#listeners.set(topic, listeners.add(listener))
    for (const [author, all] of listeners.size === 1 ? this.#authors : [])
      if (all.values().some((one) => one.topic === topic)) this.returned(author)
    const end = () => {
      listeners.delete(listener)
      if (listeners.size > 0 || this.#isClosed) return
      this.#listeners.delete(topic)
      const timer = this.#parts.clock.setTimer(unsubscribedMs, () => this.#forget(topic))
      this.#ended.set(topic, timer)
    }
    return { [Symbol.dispose]: end }
  }

  /** Called for a publication that a handler gets. The first one of an author has no gap before it. */
  received(author: AgentId, position: GossipPosition): void {
    if (this.#trackedOf(author, position) !== undefined) this.refused(author, position)
    else if (this.#listeners.has(position.topic)) {
      this.#add(author, position)
      this.#store(author, true)
    }
  }

  /** Called for a publication that this agent does not want, which is no gap. */
  refused(author: AgentId, position: GossipPosition): void {
    const tracked = this.#reach(author, position, position.count - 1)
    if (tracked === undefined) return
    tracked.count = Math.max(tracked.count, position.count)
    fill(tracked.holes, position.count)
  }

  /** Called when an author has said how much it has published. */
  answered(author: AgentId, position: GossipPosition): void {
    this.#reach(author, position, position.count)
  }

  /** Called when a member is reachable again, or has announced something new. */
  returned(author: AgentId): void {
    const { clock, memory, ask } = this.#parts
    if (!this.#authors.has(author) || this.#asking.has(author) || this.#isClosed) return
    const askAll = () => {
      this.#asking.delete(author)
      if (!memory.mayRemember(author)) return
      for (const tracked of this.#authors.get(author)?.values() ?? [])
        if (this.#listeners.has(tracked.topic)) ask(author, tracked)
    }
    this.#asking.set(author, clock.setTimer(askMs, askAll))
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    for (const timer of [...this.#ended.values(), ...this.#asking.values()]) timer.cancel()
    for (const all of this.#authors.values()) for (const { timer } of all.values()) timer?.cancel()
  }

  #trackedOf(author: AgentId, { topic, type }: GossipPosition): Tracked | undefined {
    return this.#authors.get(author)?.get(`${topic} ${type}`)
  }

  /** Notes that the publications up to `count` exist. */
  #reach(author: AgentId, position: GossipPosition, count: number): Tracked | undefined {
    const { topic, run } = position
    const tracked = this.#trackedOf(author, position)
    if (tracked === undefined || run === tracked.lastRun || !this.#listeners.has(topic)) return
    if (run !== tracked.run) this.#restart(author, tracked, run)
    if (count > tracked.count) {
      const dueMs = this.#parts.clock.monotonicMs() + lateMs
      tracked.holes.push({ first: tracked.count + 1, last: count, dueMs })
      tracked.count = count
    }
    this.#store(author, false)
    if (tracked.holes.length > 0) this.#watch(author, tracked)
    return tracked
  }

  /** All types of a topic have one run. */
  #restart(author: AgentId, { topic, run: lastRun }: Tracked, run: number): void {
    for (const tracked of this.#authors.get(author)?.values() ?? [])
      if (tracked.topic === topic)
        Object.assign(tracked, { run, count: 0, holes: [] }, lastRun !== 0 && { lastRun })
    const gap = { from: author, topic, reason: 'reset' } as const
    if (lastRun !== 0) this.#parts.gaps.report(this.#listeners.get(topic) ?? [], gap)
  }

  /** Reports the holes that have waited long enough, or for which there is no room. */
  #watch(author: AgentId, tracked: Tracked): void {
    const { clock, gaps } = this.#parts
    const { topic, holes } = tracked
    const listeners = this.#listeners.get(topic)
    const nowMs = clock.monotonicMs()
    let count = 0
    while (holes[0] !== undefined && (holes[0].dueMs <= nowMs || holes.length > holesMax))
      count += sizeOf(holes.shift() as Hole)
    const again = () => {
      tracked.timer = undefined
      if (this.#listeners.has(topic)) this.#watch(author, tracked)
    }
    if (holes[0] !== undefined) tracked.timer ??= clock.setTimer(holes[0].dueMs - nowMs, again)
    if (count === 0 || listeners === undefined) return
    this.#store(author, false)
    gaps.report(listeners, { from: author, topic, reason: 'dropped', count })
  }

  #add(author: AgentId, { topic, type, run, count }: GossipPosition): void {
    const all = this.#authors.get(author) ?? new Map<string, Tracked>()
    this.#authors.delete(author)
    this.#authors.set(author, all)
    this.#size -= all.size
    all.set(`${topic} ${type}`, { topic, type, run, count, holes: [] })
    this.#size += all.size
    const [oldest = author] = this.#authors.keys()
    if (this.#size > trackedMax) this.#remove(oldest, () => true)
  }

  #forget(topic: string): void {
    this.#ended.get(topic)?.cancel()
    this.#ended.delete(topic)
    for (const author of this.#authors.keys()) this.#remove(author, (one) => one.topic === topic)
  }

  #remove(author: AgentId, isGone: (tracked: Tracked) => boolean): void {
    const all = this.#authors.get(author) ?? new Map<string, Tracked>()
    for (const [key, tracked] of all) {
      if (!isGone(tracked)) continue
      tracked.timer?.cancel()
      all.delete(key)
      this.#size -= 1
      this.#store(author, false)
    }
    if (all.size > 0) return
    this.#authors.delete(author)
    this.#unstored.delete(author)
  }

  /** Holes that have not been reported lower the stored count, so that the next run reports them. */
  #store(author: AgentId, isUrgent: boolean): void {
    if (this.#unstored.has(author) && !isUrgent) return
    const read = () => {
      this.#unstored.delete(author)
      const all = this.#authors.get(author)
      return (
        all &&
        [...all.values()].map(({ topic, type, run, count, holes }) => {
          return {
            topic,
            type,
            run,
            count: holes.reduce((left, hole) => left - sizeOf(hole), count),
          }
        })
      )
    }
    if (this.#authors.has(author)) this.#unstored.add(author)
    this.#parts.memory.changed('author', author, read, isUrgent)
  }
}

function fill(holes: Hole[], count: number): void {
  const at = holes.findIndex(({ first, last }) => first <= count && count <= last)
  const hole = holes[at]
  if (hole === undefined) return
  const sides = [
    { ...hole, last: count - 1 },
    { ...hole, first: count + 1 },
  ]
  holes.splice(at, 1, ...sides.filter((side) => sizeOf(side) > 0))
}

function sizeOf({ first, last }: Hole): number {
  return last - first + 1
}

function isPosition(value: unknown): value is GossipPosition {
  const { topic, type, run, count } = Object(value)
  const isText = (text: unknown) => typeof text === 'string' && text.length < 256
  const isCount = (number: number) => number === number >>> 0
  return isText(topic) && isText(type) && isCount(run) && isCount(count)
}
