// The agents of a series of histories, each with a home, and the faults that happen to them.

import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import type { Ground } from './ground.ts'

export const agentNames = ['ann', 'ben', 'cem', 'dia', 'eva'] as const
/** If an agent closes behind a partition, the simulated network ends its connections this much later, in ms. */
const lostResetMs = 15_100

export class World implements AsyncDisposable {
  readonly ground: Ground
  /** The agents, of which some may be closed. */
  readonly agents: NodeAgent[] = []
  readonly stopped = new Set<number>()
  readonly cutOff = new Set<number>()
  /** Called when an agent has started again. */
  readonly started = new Set<(at: number) => void>()
  readonly #folder = mkdtempSync(join(tmpdir(), 'myelin-histories-'))
  readonly #addresses: string[] = []
  #resetDueMs = 0

  static async open(ground: Ground, count: number): Promise<World> {
    const world = new World(ground)
    try {
      for (let at = 0; at < count; at += 1) await world.#add(at)
      return world
    } catch (error) {
      await world[Symbol.asyncDispose]()
      throw error
    }
  }

  private constructor(ground: Ground) {
    this.ground = ground
  }

  get nowMs(): number {
    return this.ground.clock.monotonicMs()
  }

  at(at: number): NodeAgent {
    return this.agents[at] as NodeAgent
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.ground.clock.setTimer(ms, resolve))
  }

  /** Resolves to whether `work` has settled within `ms`. */
  async within(ms: number, work: Promise<unknown>): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const timer = this.ground.clock.setTimer(ms, () => resolve(false))
    const done = () => resolve(true)
    work.then(done, done)
    return await promise.finally(() => timer.cancel())
  }

  /** Connects those of the agents that have no session, as a daemon does. Resolves to whether all have one. */
  async connect(some: readonly number[]): Promise<boolean> {
    const agents = this.ground.isReal ? [] : some.map((at) => this.at(at))
    const missing = () =>
      agents.flatMap((one) => {
        const known = [one.id, ...one.peers().map(({ agent }) => agent)]
        return agents.filter(({ id }) => !known.includes(id)).map((other) => ({ one, other }))
      })
    const calls = missing().filter(({ one, other }) => one.name > other.name)
    await Promise.allSettled(calls.map(({ one, other }) => one.connect(other.id)))
    return missing().length === 0
  }

  cut(at: number): void {
    this.cutOff.add(at)
    this.ground.cut(agentNames[at] as string)
  }

  async stop(at: number): Promise<void> {
    this.stopped.add(at)
    await this.at(at).close({ drainMs: 0 })
    if (this.cutOff.size > 0 && !this.ground.isReal) this.#resetDueMs = this.nowMs + lostResetMs
  }

  async start(at: number): Promise<void> {
    const name = agentNames[at] as string
    const peers = this.#addresses.filter((_, other) => other !== at)
    const options: CreateAgentOptions = { ...this.ground.optionsOf(name), name, peers }
    this.agents[at] = await createAgent({ ...options, home: join(this.#folder, name) })
    this.stopped.delete(at)
    for (const listener of this.started) listener(at)
  }

  async heal(): Promise<void> {
    this.cutOff.clear()
    this.ground.heal()
    for (const at of [...this.stopped]) await this.start(at)
    if (this.#resetDueMs > this.nowMs) await this.sleep(this.#resetDueMs - this.nowMs)
  }

  /** The number of the latest snapshot in a folder of this agent's home. */
  snapshotNumber(at: number, store: string): number {
    const folder = join(this.#folder, agentNames[at] as string, store)
    const names = existsSync(folder) ? readdirSync(folder) : []
    return Math.max(0, ...names.map((name) => Number(/^snapshot-(\d+)$/.exec(name)?.[1] ?? 0)))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closing = this.agents.map((agent) => agent.close({ drainMs: 0 }))
    await this.within(60_000, Promise.allSettled(closing))
    await this.ground[Symbol.asyncDispose]()
    rmSync(this.#folder, { recursive: true, force: true })
  }

  async #add(at: number): Promise<void> {
    await this.start(at)
    const { id, addresses } = this.at(at)
    for (const { trust } of this.agents.slice(0, at))
      await trust.add({ agent: id, roles: ['member'], source: 'manual', addedMs: 0 })
    if (!this.ground.isReal) this.#addresses.push(addresses[0] as string)
  }
}
