// Synchronises what members know. From time to time a member compares everything with a neighbour,
// and with a failed one in case it is back. Only differences are sent. In this way new members
// learn about all others, and two separated halves of a mesh find together again.

import type { Clock, Random, Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { fraction, someOf } from '../choice.ts'
import type { Claim } from './claims.ts'
import { stateBytesMax } from './limits.ts'
import type { Entry, MemberTable } from './member-table.ts'
import type { MessageKind } from './message.ts'
import type { MembershipOptions } from './ports.ts'
import type { Presence } from './presence.ts'
import { isInMask, summaryMaskBytes } from './summary.ts'

export interface ExchangeParts {
  readonly clock: Clock
  readonly random: Random
  readonly options: Required<MembershipOptions>
  readonly table: MemberTable
  own(): Presence | undefined
  neighbours(): readonly Entry[]
  /** Whether the member is available and this agent may call it. */
  canCall(entry: Entry): boolean
  send(to: AgentId, kind: MessageKind, body: Uint8Array, claims: readonly Claim[]): void
}

/** Above this number of members, everything is compared half as often for each doubling. */
const membersAtFullRate = 32
/** How soon a member that is back is asked for what it knows, in ms. */
const soonMs = 1000
/** A new member asks again after this time, in ms, and then at doubling intervals. */
const knockMs = 1000
/** Agents through which this one may enter the mesh. */
const doorsMax = 64
/** How many of those that may know the mesh are asked at once, until one has answered. */
const doorsAtOnce = 3
/** How many failed members are tried in each round. */
const lostPerRound = 2
const wantsNothing: Uint8Array = new Uint8Array(summaryMaskBytes)

export class Exchange {
  readonly #parts: ExchangeParts
  #timer: Timer | undefined
  #soon: Timer | undefined
  #knocking: Timer | undefined
  readonly #doors = new Set<AgentId>()

  constructor(parts: ExchangeParts) {
    this.#parts = parts
  }

  start(): void {
    const { clock, random, options, table } = this.#parts
    const scale = 1 + Math.max(0, Math.log2((table.living + 1) / membersAtFullRate))
    const waitMs = options.exchangeMs * scale * (0.5 + fraction(random))
    this.#timer = clock.setTimer(waitMs, () => {
      this.#round()
      this.start()
    })
  }

  close(): void {
    this.#timer?.cancel()
    this.#soon?.cancel()
    this.#knocking?.cancel()
  }

  /**
   * Enters the mesh through the agent. If there are many, some are tried, because one is enough to
   * reach all.
   */
  enter(agent: AgentId): void {
    if (this.#parts.table.get(agent)?.state === 'alive') return
    if (this.#doors.size < doorsMax) this.#doors.add(agent)
    if (this.#knocking === undefined) this.begin(agent)
    this.#knocking ??= this.#parts.clock.setTimer(knockMs, () => this.#knock(2 * knockMs))
  }

  /** Starts a comparison with the agent. */
  begin(agent: AgentId): void {
    const { table, own, send } = this.#parts
    const presence = own()
    if (presence !== undefined) send(agent, 'summary', table.summary.bytes, [presence])
  }

  /**
   * Does the same soon, for an agent that may know something new. Several calls within a second
   * count as one.
   */
  beginSoon(agent: AgentId): void {
    const { clock, random } = this.#parts
    this.#soon ??= clock.setTimer(fraction(random) * soonMs, () => {
      this.#soon = undefined
      this.begin(agent)
    })
  }

  /** Answers with the differences, and asks for those of the other side. */
  answer(from: AgentId, summary: Uint8Array): void {
    const difference = this.#parts.table.summary.difference(summary)
    if (difference !== undefined) this.tell(from, difference, difference)
  }

  /** Sends everything about the members in the mask, in as many messages as necessary. */
  tell(to: AgentId, mask: Uint8Array, wanted = wantsNothing): void {
    const { send } = this.#parts
    let body = wanted
    let [page, bytes]: [Claim[], number] = [[], 0]
    for (const claim of this.#claims(mask)) {
      if (bytes + claim.encoded.length > stateBytesMax) {
        send(to, 'state', body, page)
        ;[body, page, bytes] = [wantsNothing, [], 0]
      }
      page.push(claim)
      bytes += claim.encoded.length + 3
    }
    if (page.length > 0 || body !== wantsNothing) send(to, 'state', body, page)
  }

  *#claims(mask: Uint8Array): Generator<Claim> {
    const { table, own } = this.#parts
    const self = own()
    if (self !== undefined && isInMask(mask, self.publicKey)) yield self
    for (const { presence, publicKey, accusations } of table.entries()) {
      if (!isInMask(mask, publicKey)) continue
      yield presence
      // One accusation is enough: its receiver also waits for the refutation.
      const [accusation] = accusations?.values() ?? []
      if (accusation !== undefined) yield accusation
    }
  }

  /** Repeats the first exchange, which may have failed or reached a member that knows as little. */
  #knock(waitMs: number): void {
    const { clock, options } = this.#parts
    this.#askNeighbour()
    const isDone = waitMs >= options.exchangeMs
    this.#knocking = isDone ? undefined : clock.setTimer(waitMs, () => this.#knock(2 * waitMs))
  }

  #round(): void {
    const { random, table, canCall } = this.#parts
    const all = [...table.entries()]
    const lost = all.filter(({ state }) => state === 'failed')
    // This includes an agent that is not a neighbour, because malicious neighbours could isolate
    // this agent.
    const others = someOf(all.filter(canCall), 1, random)
    for (const { presence } of [...others, ...someOf(lost, lostPerRound, random)])
      this.begin(presence.agent)
    this.#askNeighbour()
  }

  #askNeighbour(): void {
    const { random, table, neighbours } = this.#parts
    for (const { presence } of someOf(neighbours(), 1, random)) this.begin(presence.agent)
    // An agent that has never answered may belong to another part of the mesh.
    const closed = [...this.#doors].filter((agent) => table.get(agent) === undefined)
    const tried = table.living === 0 ? doorsAtOnce : 1
    for (const agent of someOf(closed, tried, random)) this.begin(agent)
  }
}
