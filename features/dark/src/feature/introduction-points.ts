// The members at which a domain waits for callers. Callers learn them, so they must say nothing about the host: they are
// the first in an order that follows from the key of the domain and the day, and the host has its rank like any member.

import { ByteWriter, type Clock, hexEncode, type Random } from '@myelin/base'
import { Ed25519KeyPair } from '@myelin/crypto'
import { blake3DeriveKey } from '@myelin/crypto/blake3'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import type { Circuits, OnionCircuit, RelayAgent } from '@myelin/onion/routes'
import { periodAt } from '../day-key.ts'
import type { IntroductionPoint } from '../descriptor.ts'
import { attendanceText } from '../meeting-place.ts'

export interface PointParts {
  readonly clock: Clock
  readonly random: Random
  readonly circuits: Pick<Circuits, 'build'>
  readonly rotateMs: number
  readonly idleMs: number
  /** The private key of the domain. It belongs to the caller, who wipes it at the end. */
  readonly seed: Uint8Array
  /** Members that can be an introduction point now, with the host. */
  relays(): Promise<readonly RelayAgent[]>
  /** The same with those that are suspected of having failed. */
  members(): readonly AgentId[]
}

export interface PointEvents {
  introduced(pointKey: Uint8Array, announcement: Uint8Array): void
  /** The descriptor has to be published again. */
  changed(): void
  /** A route has ended by itself. */
  lost(): void
  log(event: string, error: unknown): void
}

interface Point {
  readonly relay: RelayAgent
  readonly key: Ed25519KeyPair
  circuit: OnionCircuit
  sinceMs: number
  keptAliveMs: number
}

const pointsWanted = 3
/** Agents that are asked in one turn to be introduction points. */
const triedMax = 9
/** Each keep-alive fills a cell on every hop. */
const keepAliveMsMax = 60_000
/** A member that has failed replaces no other for this time, which doubles with each failure. */
const avoidMs = { first: 10_000, max: 3_600_000 } as const
const rankContext = 'myelin 2026 dark rank of an introduction point'
const nothing = new Uint8Array(0)

export class IntroductionPoints implements Disposable {
  readonly #parts: PointParts
  readonly #events: PointEvents
  readonly #points = new Map<AgentId, Point>()
  readonly #avoided = new Map<AgentId, { readonly untilMs: number; readonly forMs: number }>()
  /** Points that were replaced. They serve until the next descriptor is out. */
  #retired: Point[] = []
  /** In a small mesh there are fewer agents for introduction points. */
  #wanted = pointsWanted
  #isOver = false

  constructor(parts: PointParts, events: PointEvents) {
    this.#parts = parts
    this.#events = events
  }

  get size(): number {
    return this.#points.size
  }

  get isComplete(): boolean {
    return this.#points.size >= Math.max(1, this.#wanted)
  }

  /** By rank, because the order in which they have answered tells how near they are. */
  list(): readonly IntroductionPoint[] {
    return this.#ranked([...this.#points.values()], ({ relay }) => relay.agent).map(
      ({ relay, key }) => ({ agent: publicKeyOf(relay.agent), key: key.publicKey }),
    )
  }

  async maintain(): Promise<void> {
    const { clock, rotateMs } = this.#parts
    const members = new Set(this.#parts.members())
    for (const agent of this.#avoided.keys()) if (!members.has(agent)) this.#avoided.delete(agent)
    for (const [agent, point] of this.#points) {
      if (!members.has(agent)) this.#drop(agent)
      else if (clock.monotonicMs() - point.sinceMs >= rotateMs) await this.#reroute(point)
      else this.#keepAlive(point)
    }
    await this.#fill()
  }

  /** Gives up a member that passes no callers on. */
  replace(agent: AgentId): void {
    this.#avoid(agent)
    this.#drop(agent)
  }

  closeRetired(): void {
    for (const { circuit } of this.#retired) circuit.cut()
    this.#retired = []
  }

  clear(): void {
    for (const agent of this.#points.keys()) this.#drop(agent)
    this.closeRetired()
  }

  [Symbol.dispose](): void {
    this.#isOver = true
    this.clear()
  }

  /** A route on which nothing travels is ended. */
  #keepAlive(point: Point): void {
    const { clock, idleMs } = this.#parts
    const nowMs = clock.monotonicMs()
    if (nowMs - point.keptAliveMs < Math.min(keepAliveMsMax, idleMs / 3)) return
    point.keptAliveMs = nowMs
    point.circuit.send({ kind: 'drop', data: nothing })
  }

  /** A member of a higher rank replaces a point. Otherwise the points would be those that the host met first. */
  async #fill(): Promise<void> {
    const relays = await this.#parts.relays()
    this.#wanted = Math.min(pointsWanted, relays.length)
    const nowMs = this.#parts.clock.monotonicMs()
    const isAvoided = ({ agent }: RelayAgent): boolean =>
      nowMs < (this.#avoided.get(agent)?.untilMs ?? nowMs)
    const free = relays.filter(({ agent }) => !this.#points.has(agent))
    const held = [...this.#points.values()].map(({ relay }) => relay)
    const byRank = (some: readonly RelayAgent[]): RelayAgent[] =>
      this.#ranked(some, ({ agent }) => agent)
    let order = [
      ...byRank([...held, ...free.filter((one) => !isAvoided(one))]),
      ...byRank(free.filter(isAvoided)),
    ]
    for (let tried = 0; tried < triedMax; ) {
      const missing = order.slice(0, pointsWanted).filter(({ agent }) => !this.#points.has(agent))
      if (missing.length === 0) break
      tried += missing.length
      await Promise.all(missing.map((relay) => this.#settle(relay)))
      order = order.filter((one) => !missing.includes(one) || this.#points.has(one.agent))
    }
    for (const { agent } of order
      .filter((one) => this.#points.has(one.agent))
      .slice(pointsWanted)) {
      this.#retired.push(this.#points.get(agent) as Point)
      this.#points.delete(agent)
    }
  }

  #ranked<Item>(items: readonly Item[], agentOf: (item: Item) => AgentId): Item[] {
    const { seed, clock } = this.#parts
    const period = periodAt(clock.wallMs())
    const rankOf = (agent: AgentId): string =>
      hexEncode(
        blake3DeriveKey(
          rankContext,
          new ByteWriter().put(seed).u32(period).put(publicKeyOf(agent)).finish(),
        ),
      )
    const ranks = items.map((item) => ({ item, rank: rankOf(agentOf(item)) }))
    return ranks.sort((a, b) => (a.rank < b.rank ? -1 : 1)).map(({ item }) => item)
  }

  async #settle(relay: RelayAgent): Promise<void> {
    const key = Ed25519KeyPair.generate(this.#parts.random)
    try {
      const circuit = await this.#attend(relay, key)
      const sinceMs = this.#parts.clock.monotonicMs()
      const point = { relay, key, circuit, sinceMs, keptAliveMs: sinceMs }
      this.#points.set(relay.agent, point)
      this.#events.changed()
      void this.#listen(point, circuit)
    } catch (error) {
      this.#avoid(relay.agent)
      this.#events.log('dark-introduction-point-lost', error)
    }
  }

  #avoid(agent: AgentId): void {
    const before = this.#avoided.get(agent)?.forMs
    const forMs = before === undefined ? avoidMs.first : Math.min(2 * before, avoidMs.max)
    this.#avoided.set(agent, { forMs, untilMs: this.#parts.clock.monotonicMs() + forMs })
  }

  #drop(agent: AgentId): void {
    const point = this.#points.get(agent)
    if (point === undefined) return
    this.#points.delete(agent)
    point.circuit.cut()
    this.#events.changed()
  }

  /** Waits at the same agent under the same key, but on another route. Callers do not notice. */
  async #reroute(point: Point): Promise<void> {
    const before = point.circuit
    try {
      point.circuit = await this.#attend(point.relay, point.key)
      point.sinceMs = this.#parts.clock.monotonicMs()
      void this.#listen(point, point.circuit)
      before.cut()
    } catch (error) {
      this.#keepAlive(point)
      this.#events.log('dark-route-stays', error)
    }
  }

  async #attend(relay: RelayAgent, key: Ed25519KeyPair): Promise<OnionCircuit> {
    const circuit = await this.#parts.circuits.build({ last: relay })
    try {
      if (this.#isOver) throw new Error('the domain is closed')
      const signature = key.sign(attendanceText(publicKeyOf(relay.agent)))
      const data = new Uint8Array([...key.publicKey, ...signature])
      await circuit.ask({ kind: 'attend', data }, 'done')
      return circuit
    } catch (error) {
      circuit.cut()
      throw error
    }
  }

  async #listen(point: Point, circuit: OnionCircuit): Promise<void> {
    try {
      for (;;) {
        const command = await circuit.receive()
        if (command === undefined) break
        if (command.kind === 'introduce') this.#events.introduced(point.key.publicKey, command.data)
      }
    } catch {
      // The route has ended.
    }
    if (point.circuit !== circuit || this.#points.get(point.relay.agent) !== point) return
    this.#points.delete(point.relay.agent)
    this.#events.changed()
    this.#events.lost()
  }
}
