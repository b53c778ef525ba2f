// The few members with which this one keeps sessions, and to which it passes broadcasts. It chooses
// the nearest to its key, where a lookup of its id ends, and some at random, which keep the mesh
// connected and its paths short. Those that choose it are its neighbours too.

import { type Random, RecentMap } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { someOf } from '../choice.ts'
import { flags, hasFlag, type RoutingMessage } from '../kademlia/message.ts'
import type { RoutingTable } from '../kademlia/routing-table.ts'
import type { Presence } from '../membership/presence.ts'
import { choosersMax, farChoosersMax, farNeighbours, nearNeighbours } from './limits.ts'

export interface NeighboursParts {
  readonly random: Random
  readonly table: RoutingTable
  /** Sends a ping with the flags of `wishFor`, and calls `answered` or `drop`. */
  probe(member: Presence): void
  isSeed(agent: AgentId): boolean
  added(agent: AgentId): void
}

interface Choice {
  readonly member: Presence
  isNear: boolean
  isAccepted: boolean
}

export class Neighbours {
  readonly #parts: NeighboursParts
  readonly #chosen = new Map<AgentId, Choice>()
  /** Whether each is a server. */
  readonly #choosers = new Map<AgentId, boolean>()
  #refusers = new RecentMap<AgentId, true>(choosersMax)

  constructor(parts: NeighboursParts) {
    this.#parts = parts
  }

  all(): AgentId[] {
    return [...new Set([...this.chosen(), ...this.#choosers.keys()])]
  }

  chosen(): AgentId[] {
    return [...this.#chosen].flatMap(([agent, { isAccepted }]) => (isAccepted ? [agent] : []))
  }

  has(agent: AgentId): boolean {
    return this.#choosers.has(agent) || this.#chosen.get(agent)?.isAccepted === true
  }

  /** The flags of a ping to this member. */
  wishFor(agent: AgentId): number {
    const choice = this.#chosen.get(agent)
    return choice === undefined ? 0 : flags.neighbour | (choice.isNear ? flags.near : 0)
  }

  /** Returns whether the sender of a ping has chosen this agent and is accepted. */
  pinged(ping: RoutingMessage, isServer: boolean): boolean {
    const { agent } = ping.sender
    if (!hasFlag(ping, 'neighbour')) {
      this.#choosers.delete(agent)
      return false
    }
    if (this.#choosers.has(agent)) return true
    const servers = [...this.#choosers.values()].filter((one) => one).length
    if (isServer && servers >= (hasFlag(ping, 'near') ? choosersMax : farChoosersMax)) return false
    const isNew = !this.has(agent)
    this.#choosers.set(agent, isServer)
    if (isNew) this.#parts.added(agent)
    return true
  }

  /** Handles the answer to a ping that has asked for a place. */
  answered(agent: AgentId, isAccepted: boolean): void {
    const choice = this.#chosen.get(agent)
    if (choice === undefined || (isAccepted && choice.isAccepted)) return
    const isNew = !this.has(agent)
    choice.isAccepted = isAccepted
    if (!isAccepted) {
      this.#chosen.delete(agent)
      this.#refusers.take(agent, () => true)
    } else if (isNew) this.#parts.added(agent)
    this.review()
  }

  /** Returns whether this agent had chosen the member, and was accepted. */
  drop(agent: AgentId): boolean {
    const choice = this.#chosen.get(agent)
    this.#choosers.delete(agent)
    if (this.#chosen.delete(agent)) this.review()
    return choice?.isAccepted === true
  }

  /** Those that have refused may have room again. */
  forgetRefusals(): void {
    this.#refusers = new RecentMap(choosersMax)
  }

  /** Chooses what is missing. A neighbour that is no longer among the nearest goes when those have accepted. */
  review(): void {
    const { table, random, isSeed, probe } = this.#parts
    const hasRefused = (agent: AgentId) => this.#refusers.peek(agent) !== undefined
    const nearest = table.nearest(table.position, nearNeighbours, hasRefused)
    for (const member of nearest) this.#choose(member, true)
    const isSettled = nearest.every(({ agent }) => this.#chosen.get(agent)?.isAccepted)
    for (const [agent, { member, isNear }] of isSettled ? [...this.#chosen] : []) {
      if (!isNear || nearest.some((one) => one.agent === agent)) continue
      this.#chosen.delete(agent)
      probe(member)
    }
    const missing = farNeighbours - [...this.#chosen.values()].filter((one) => !one.isNear).length
    if (missing <= 0) return
    const isFree = ({ agent }: Presence) =>
      !this.#chosen.has(agent) && !this.#choosers.has(agent) && !hasRefused(agent)
    const free = table.all().filter(isFree)
    // All newcomers know the seeds.
    const others = free.filter(({ agent }) => !isSeed(agent))
    for (const member of someOf(others.length < missing ? free : others, missing, random))
      this.#choose(member, false)
  }

  #choose(member: Presence, isNear: boolean): void {
    const choice = this.#chosen.get(member.agent)
    if (choice !== undefined) choice.isNear = isNear
    else {
      this.#chosen.set(member.agent, { member, isNear, isAccepted: false })
      this.#parts.probe(member)
    }
  }
}
