// Keeps this member's place in the hash table. In each round it signs its presence anew, looks up
// its own id, refreshes stale buckets and publishes its other keys. The first rounds follow each
// other quickly, because members that join at the same time do not know of each other.

import type { Clock, Random, Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { fraction } from '../choice.ts'
import type { Finding, Kademlia } from '../kademlia/kademlia.ts'
import { type Key, keyAt, keysOf } from '../kademlia/keys.ts'
import { replication, republishMs } from '../kademlia/limits.ts'
import type { RoutingTable } from '../kademlia/routing-table.ts'
import type { Presence } from '../membership/presence.ts'
import { explorationsOfRoundMax, firstRoundsMs, publicationsAtOnceMax } from './limits.ts'

export interface PublicationsParts {
  readonly clock: Clock
  readonly random: Random
  readonly table: RoutingTable
  readonly kademlia: Kademlia
  own(): Presence | undefined
  isServer(): boolean
  /** Called first in each round. */
  begun(): void
  /** Called when the own id was looked up. `isSurprised` says that several of the nearest were unknown. */
  placed(isSurprised: boolean): void
  published(key: Key, finding: Finding): void
}

export class Publications {
  readonly #parts: PublicationsParts
  readonly #queue = new Set<Key>()
  /** Keys that have enough providers without this one, so that the first rounds leave them out. */
  readonly #crowded = new Set<Key>()
  /** The members near this one that have handed their records over. */
  #nearest: readonly AgentId[] = []
  readonly #holders = new Map<Key, readonly Presence[]>()
  #timer: Timer | undefined
  #hurry: Timer | undefined
  #dueMs = Number.POSITIVE_INFINITY
  #hurriedMs = Number.NEGATIVE_INFINITY
  #rounds = 0
  #publishing = 0
  #isPlacing = false
  #isClosed = false

  constructor(parts: PublicationsParts) {
    this.#parts = parts
  }

  /** Whether the first lookup of the own id is in progress. Until its end, the table is nearly empty. */
  get isJoining(): boolean {
    return this.#isPlacing && this.#nearest.length === 0
  }

  /** Begins with the first round, now or within a time. */
  restart(withinMs = 0): void {
    this.#rounds = 0
    if (withinMs === 0) this.#round()
    else this.soon(withinMs)
  }

  /** Brings the next round forward. */
  soon(withinMs: number): void {
    const { clock, random } = this.#parts
    if (this.#dueMs > clock.monotonicMs() + withinMs) this.#plan(fraction(random) * withinMs)
  }

  /** The members that store this one under another key than its id. */
  holders(): Presence[] {
    const all = [...this.#holders.values()].flat()
    return [...new Map(all.map((one) => [one.agent, one])).values()]
  }

  /** Looks up the own id soon, because a neighbour has found that the mesh is larger than it knew. */
  hurry(): void {
    const { clock, random } = this.#parts
    const [, pauseMs = 0] = firstRoundsMs
    if (clock.monotonicMs() - this.#hurriedMs < pauseMs) return
    this.#hurriedMs = clock.monotonicMs()
    this.#hurry = clock.setTimer(fraction(random) * 1000, () => this.#place(undefined, () => {}))
  }

  /** Looks up the own id from other members than the known ones, which may be of another part of the mesh. */
  placeAmong(start: readonly Presence[]): void {
    this.#place(start, () => {})
  }

  /** A key that the presence no longer has is withdrawn. */
  publish(keys: readonly Key[]): void {
    for (const key of keys) this.#queue.add(key)
    this.#next()
  }

  close(): void {
    this.#isClosed = true
    this.#hurry?.cancel()
    this.#timer?.cancel()
  }

  #plan(delayMs: number): void {
    const { clock } = this.#parts
    this.#timer?.cancel()
    if (this.#isClosed) return
    this.#dueMs = clock.monotonicMs() + delayMs
    this.#timer = clock.setTimer(delayMs, () => this.#round())
  }

  #round(): void {
    const { random, own, begun } = this.#parts
    const { least, most } = republishMs
    const share = fraction(random)
    const firstMs = firstRoundsMs[this.#rounds]
    this.#plan(
      firstMs === undefined ? least + share * (most - least) : firstMs * (0.75 + share / 2),
    )
    this.#rounds += 1
    if (this.#isPlacing || this.#isClosed) return
    this.#isPlacing = true
    begun()
    this.#place(undefined, () => {
      this.#isPlacing = false
      const presence = own()
      const keys = presence === undefined ? [] : keysOf(presence).slice(1)
      this.publish(
        keys.filter((key) => !(this.#rounds <= firstRoundsMs.length && this.#crowded.has(key))),
      )
      this.#refresh(0, explorationsOfRoundMax)
    })
  }

  #place(start: readonly Presence[] | undefined, done: () => void): void {
    const { table, kademlia, own, isServer, placed } = this.#parts
    const presence = own()
    const [key] = presence === undefined ? [] : keysOf(presence)
    if (key === undefined) {
      done()
      return
    }
    const known = table.nearest(table.position, replication).map(({ agent }) => agent)
    const before = this.#nearest
    const takesOver = (from: AgentId) => isServer() && !before.includes(from)
    kademlia.find({ key, purpose: 'publish', start, takesOver }, () => {
      this.#nearest = table.nearest(table.position, replication).map(({ agent }) => agent)
      const unknown = this.#nearest.filter((agent) => !known.includes(agent))
      const isSurprised = before.length > 0 && unknown.length >= 2
      if (isSurprised) this.restart(firstRoundsMs[0])
      done()
      placed(isSurprised)
    })
  }

  /** The nearest member has the same far buckets and a session with this one, so it is asked first. */
  #refresh(from: number, explorations: number): void {
    const { clock, random, table, kademlia } = this.#parts
    const isStale = (index: number) => table.isStale(index, clock.wallMs())
    const { depth } = table
    let index = from
    while (index < depth && !isStale(index)) index += 1
    if (index >= depth) return
    const key = keyAt(table.positionIn(index, fraction(random)))
    const start = table.nearest(table.position, 1)
    const isEnough = (asked: number) => !isStale(index) || (explorations === 0 && asked > 0)
    kademlia.find({ key, purpose: 'explore', start, isEnough }, ({ asked }) =>
      this.#refresh(index + 1, explorations - (asked > 1 ? 1 : 0)),
    )
  }

  #next(): void {
    const { kademlia, own, published } = this.#parts
    const [key] = this.#queue
    if (key === undefined || this.isJoining || this.#publishing >= publicationsAtOnceMax) return
    this.#queue.delete(key)
    this.#publishing += 1
    kademlia.find({ key, purpose: 'publish' }, (finding) => {
      this.#publishing -= 1
      const presence = own()
      const isOwn = presence !== undefined && keysOf(presence).includes(key)
      if (isOwn && finding.isCrowded) this.#crowded.add(key)
      else this.#crowded.delete(key)
      if (isOwn && !key.startsWith('a')) this.#holders.set(key, finding.answerers)
      else this.#holders.delete(key)
      published(key, finding)
      this.#next()
    })
    this.#next()
  }
}
