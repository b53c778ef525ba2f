// The agents through which this one enters the mesh: hubs, and whatever discovery finds. One is
// called at a time, at random, and a member that has entered hardly calls them again. Former
// neighbours are tried at growing intervals, which reunites a mesh that was split.

import { backoffMs, type Clock, type Random, type Timer, TokenBucket } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { fraction, someOf } from '../choice.ts'
import {
  enterBackoff,
  enteringMs,
  lostBackoff,
  lostMax,
  seedCallsOfRound,
  seedRate,
  seedsMax,
} from './limits.ts'

export interface SeedsParts {
  readonly clock: Clock
  readonly random: Random
  isAlone(): boolean
  /** Asks the agent for the members near this one. */
  enter(agent: AgentId, done: (hasAnswered: boolean) => void): void
  /** Called when `isEntering` may have changed. */
  tried(): void
}

export class Seeds {
  readonly #parts: SeedsParts
  readonly #seeds = new Set<AgentId>()
  readonly #untried = new Set<AgentId>()
  readonly #lost = new Map<AgentId, Timer>()
  readonly #firstCalls = new Map<AgentId, Timer>()
  readonly #calls: TokenBucket
  #timer: Timer | undefined
  #attempts = 0

  constructor(parts: SeedsParts) {
    this.#parts = parts
    this.#calls = new TokenBucket(seedRate, parts.clock.monotonicMs())
  }

  /** Whether this agent is alone only because a seed has not had its first chance. */
  get isEntering(): boolean {
    return this.#parts.isAlone() && this.#untried.size + this.#firstCalls.size > 0
  }

  has(agent: AgentId): boolean {
    return this.#seeds.has(agent)
  }

  add(agent: AgentId): void {
    const { clock, isAlone } = this.#parts
    // The first ones are the configured hubs.
    if (this.#seeds.size >= seedsMax && !this.#seeds.has(agent))
      this.remove([...this.#seeds].at(-1) as AgentId)
    this.#seeds.add(agent)
    this.#untried.add(agent)
    if (!isAlone()) {
      if (this.#calls.take(1, clock.monotonicMs())) this.#call(agent)
    } else if (this.#firstCalls.size === 0) this.#plan(0)
  }

  remove(agent: AgentId): void {
    this.#seeds.delete(agent)
    this.#untried.delete(agent)
    this.found(agent)
  }

  lose(agent: AgentId, attempt = 1): void {
    const { clock, random, enter } = this.#parts
    this.found(agent)
    const [oldest] = this.#lost.keys()
    if (this.#lost.size >= lostMax) this.found(oldest as AgentId)
    const again = (hasAnswered: boolean) => {
      if (!hasAnswered && this.#lost.get(agent) === timer) this.lose(agent, attempt + 1)
    }
    const timer = clock.setTimer(backoffMs(attempt, random, lostBackoff), () => enter(agent, again))
    this.#lost.set(agent, timer)
  }

  /** Call this when a member was heard. Returns whether it was a lost neighbour. */
  found(agent: AgentId): boolean {
    this.#lost.get(agent)?.cancel()
    return this.#lost.delete(agent)
  }

  /** Call this when this agent may be alone again. */
  check(): void {
    const { random, isAlone } = this.#parts
    if (this.#timer === undefined && isAlone()) this.#plan(backoffMs(1, random, enterBackoff))
  }

  /** A seed may belong to another part of the mesh. */
  round(members: number): void {
    const { random, isAlone } = this.#parts
    if (isAlone() || fraction(random) >= seedCallsOfRound / members) return
    const seeds = this.#untried.size > 0 ? this.#untried : this.#seeds
    for (const agent of someOf([...seeds], 1, random)) this.#call(agent)
  }

  close(): void {
    for (const timer of [this.#timer, ...this.#lost.values(), ...this.#firstCalls.values()])
      timer?.cancel()
  }

  #plan(delayMs: number): void {
    this.#timer?.cancel()
    this.#timer = this.#parts.clock.setTimer(delayMs, () => this.#attempt())
  }

  #attempt(): void {
    const { random, isAlone } = this.#parts
    this.#timer = undefined
    const known = this.#untried.size > 0 ? this.#untried : [...this.#seeds, ...this.#lost.keys()]
    const [agent] = isAlone() ? someOf([...known], 1, random) : []
    if (agent === undefined) {
      this.#attempts = 0
      return
    }
    if (!this.#untried.has(agent)) this.#attempts += 1
    this.#plan(backoffMs(Math.max(1, this.#attempts), random, enterBackoff))
    this.#call(agent)
  }

  #call(agent: AgentId): void {
    const { clock, enter, tried, isAlone } = this.#parts
    const end = () => {
      this.#firstCalls.get(agent)?.cancel()
      this.#firstCalls.delete(agent)
      tried()
    }
    if (this.#untried.delete(agent) && !this.#firstCalls.has(agent))
      this.#firstCalls.set(agent, clock.setTimer(enteringMs, end))
    enter(agent, () => {
      if (isAlone() && this.#untried.size > 0) this.#plan(0)
      end()
    })
  }
}
