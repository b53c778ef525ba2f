// The agents that discovery has found, combined from all methods. An agent is listed as long as one
// method reports it. The caller decides which agents are added, and the size is limited.

import type { Clock, Timer } from '@myelin/base'
import type { AgentId, PeerRecord } from '@myelin/identity'
import { foundAddressesMax, foundAgentsMax } from '../limits.ts'
import type { DiscoveryName, Sighting } from './ports.ts'

/** How an agent was found. An open session is the most reliable sign. */
export type FoundBy = DiscoveryName | 'session'

/** An agent that was found. */
export interface FoundAgent {
  readonly agent: AgentId
  /** The most recently reported addresses come first. */
  readonly addresses: readonly string[]
  readonly ways: readonly FoundBy[]
  /** Its newest peer record, if a method has provided one. */
  readonly record: PeerRecord | undefined
  /** Unix time in ms. */
  readonly sinceMs: number
}

/** A change in the directory. */
export interface DiscoveryEvent {
  readonly kind: 'joined' | 'updated' | 'left'
  readonly found: FoundAgent
}

interface Entry {
  found: FoundAgent
  /** When the report of each of `found.ways` expires, on the monotonic clock. */
  untilMs: readonly number[]
}

/** Most agents are known from their session alone, so their entries share these lists. */
const onlySession: readonly FoundBy[] = Object.freeze(['session'])
const noAddresses: readonly string[] = Object.freeze([])
const forever: readonly number[] = [Number.POSITIVE_INFINITY]

/** The list of found agents. */
export class Directory implements Disposable {
  readonly #clock: Clock
  readonly #entries = new Map<AgentId, Entry>()
  readonly #watchers = new Set<(event: DiscoveryEvent) => void>()
  #timer: { readonly timer: Timer; readonly atMs: number } | undefined
  /** The number of agents for which there was no room. */
  refused = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get(agent: AgentId): FoundAgent | undefined {
    return this.#entries.get(agent)?.found
  }

  list(): FoundAgent[] {
    return [...this.#entries.values()].map(({ found }) => found)
  }

  watch(watcher: (event: DiscoveryEvent) => void): Disposable {
    this.#watchers.add(watcher)
    return { [Symbol.dispose]: () => void this.#watchers.delete(watcher) }
  }

  seen(way: FoundBy, { agent, addresses, record, lifetimeMs }: Sighting): void {
    const entry = this.#entries.get(agent)
    if (entry === undefined && this.#entries.size >= foundAgentsMax) {
      this.refused += 1
      return
    }
    const old = entry?.found
    const untilMs = this.#clock.monotonicMs() + lifetimeMs
    const isNewer = (record?.sequence ?? -1) > (old?.record?.sequence ?? -1)
    const all = [...new Set([...addresses, ...(old?.addresses ?? [])])]
    const found: FoundAgent = {
      agent,
      addresses: all.length === 0 ? noAddresses : all.slice(0, foundAddressesMax),
      ways: waysWith(old?.ways ?? [], way),
      record: isNewer ? record : old?.record,
      sinceMs: old?.sinceMs ?? this.#clock.wallMs(),
    }
    if (entry === undefined)
      this.#entries.set(agent, { found, untilMs: untilMs === forever[0] ? forever : [untilMs] })
    else {
      entry.found = found
      entry.untilMs = entry.untilMs.toSpliced(found.ways.indexOf(way), 1, untilMs)
    }
    this.#plan(untilMs)
    if (old === undefined) this.#tell({ kind: 'joined', found })
    else if (isNewer || !isSameSet(old.addresses, found.addresses) || old.ways !== found.ways)
      this.#tell({ kind: 'updated', found })
  }

  /** Call this when a method does not see the agent any more. */
  gone(way: FoundBy, agent: AgentId): void {
    const entry = this.#entries.get(agent)
    const at = entry?.found.ways.indexOf(way) ?? -1
    if (entry === undefined || at < 0) return
    const { found } = entry
    entry.found = { ...found, ways: found.ways.toSpliced(at, 1) }
    entry.untilMs = entry.untilMs.toSpliced(at, 1)
    if (entry.untilMs.length > 0) this.#tell({ kind: 'updated', found: entry.found })
    else {
      this.#entries.delete(agent)
      this.#tell({ kind: 'left', found })
    }
  }

  [Symbol.dispose](): void {
    this.#timer?.timer.cancel()
    this.#watchers.clear()
  }

  /** There is one timer for all entries, set to the earliest expiry. */
  #plan(atMs: number): void {
    if (!Number.isFinite(atMs) || atMs >= (this.#timer?.atMs ?? Number.POSITIVE_INFINITY)) return
    this.#timer?.timer.cancel()
    const waitMs = Math.max(0, atMs - this.#clock.monotonicMs())
    this.#timer = { atMs, timer: this.#clock.setTimer(waitMs, () => this.#expire()) }
  }

  #expire(): void {
    this.#timer = undefined
    const nowMs = this.#clock.monotonicMs()
    let nextMs = Number.POSITIVE_INFINITY
    for (const [agent, entry] of this.#entries)
      for (const way of entry.found.ways) {
        // A watcher may have changed the entry meanwhile.
        const untilMs = entry.untilMs[entry.found.ways.indexOf(way)] ?? Number.POSITIVE_INFINITY
        if (untilMs <= nowMs) this.gone(way, agent)
        else nextMs = Math.min(nextMs, untilMs)
      }
    this.#plan(nextMs)
  }

  #tell(event: DiscoveryEvent): void {
    for (const watcher of this.#watchers) watcher(event)
  }
}

function waysWith(ways: readonly FoundBy[], way: FoundBy): readonly FoundBy[] {
  if (ways.includes(way)) return ways
  return ways.length === 0 && way === 'session' ? onlySession : ways.concat(way)
}

function isSameSet(one: readonly string[], other: readonly string[]): boolean {
  return one.length === other.length && one.every((item) => other.includes(item))
}
