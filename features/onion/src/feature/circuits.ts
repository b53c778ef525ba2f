// The onion routes that this agent has built: their number, their agents, and when they end or are replaced.
// Everything that travels on onion routes gets them here.

import {
  type Clock,
  choreClock,
  concatBytes,
  type Random,
  type Timer,
  withDeadline,
} from '@myelin/base'
import { type Agent, TunnelReader } from '@myelin/fabric'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import { TransportError } from '@myelin/transport'
import { callHop, type HopKeys, type HopTerms, hopAnswerBytes } from '../hop-keys.ts'
import { padCell } from '../layer.ts'
import { cellBytes } from '../limits.ts'
import { OnionRoute } from '../route.ts'
import { onionStreamType } from './hidden-peers.ts'
import { OnionCircuit } from './onion-circuit.ts'
import { cut } from './onion-hop.ts'
import type { RelayAgent } from './relay-agents.ts'
import { type RouteAgentParts, RouteAgents } from './route-agents.ts'

/** The settings `onion` that concern the routes of this agent. */
export interface CircuitOptions {
  /** Agents on a route. */
  readonly hops: number
  /** The mean time for which each agent holds back a cell. */
  readonly delayMs: number
  readonly buildMs: number
  readonly idleMs: number
  /** A route is replaced after this time, or when so much has travelled on it. */
  readonly rotateMs: number
  readonly rotateBytes: number
  readonly routesMax: number
}

export interface CircuitParts extends CircuitOptions, RouteAgentParts {
  readonly clock: Clock
  readonly random: Random
  agent(): Pick<Agent, 'id' | 'stream'>
}

export interface RouteWish {
  /** The last agent, if it matters. */
  readonly last?: RelayAgent | undefined
  /** An agent that must not be on the route, as it is behind its end. */
  readonly without?: AgentId | undefined
  /** Whether `without` must not learn who calls, so that it is not asked for its record either. */
  readonly isAnonymous?: boolean
  readonly signal?: AbortSignal | undefined
  /** Whether more routes are likely to be needed soon. Their first agents are then called in advance. */
  readonly isOneOfMany?: boolean
  /** Called when the route should be replaced, and again later if it still exists. */
  readonly worn?: (() => void) | undefined
}

interface Open {
  readonly sinceMs: number
  readonly worn: (() => void) | undefined
  usedMs: number
  cells: number
  /** When `worn` was called last. */
  wornMs: number
}

/** How often all routes are looked at. */
const lookMs = 10_000
/** How long a replacement may take. */
const replacementMs = 60_000
const sparesMax = 2
/** Routes that are built one after the other, if an agent on them fails. */
const routesTried = 4
/** How many delays of each agent before it the answer of an agent may take: two on average. */
const delaysWaited = 8

export class Circuits implements Disposable {
  readonly #parts: CircuitParts
  readonly #open = new Map<OnionCircuit, Open>()
  /** Routes without their last agent, with the others. */
  readonly #spares = new Map<OnionCircuit, readonly AgentId[]>()
  readonly #agents: RouteAgents
  #building = 0
  #timer: Timer | undefined
  #isOver = false

  constructor(parts: CircuitParts) {
    this.#parts = parts
    this.#agents = new RouteAgents(parts)
  }

  /** Routes that are open or being built. */
  get size(): number {
    return this.#open.size + this.#building
  }

  /** Builds a route through other agents. Rejects if there are too few, or if it takes too long. */
  async build(wish: RouteWish = {}): Promise<OnionCircuit> {
    const { clock, buildMs: timeoutMs, routesMax } = this.#parts
    if (this.size >= routesMax && this.#spares.size === 0) {
      const message = `this agent has ${routesMax} onion routes already; raise onion.routesMax`
      throw new TransportError('TRANSPORT_EXHAUSTED', message, { kind: 'recoverable' })
    }
    const { signal, isOneOfMany = false } = wish
    const built = this.#count(this.#find(wish))
    const what = 'an onion route'
    const circuit = await withDeadline(built, { clock, timeoutMs, signal, what }).catch((error) => {
      built.then((late) => late.cut()).catch(() => {})
      throw error
    })
    if (isOneOfMany) void this.#prepare()
    return circuit
  }

  /** Ends the routes that lead through an agent. Their users build new ones. */
  cutThrough(agent: AgentId): void {
    for (const circuit of this.#open.keys()) if (circuit.agents.includes(agent)) circuit.cut()
  }

  [Symbol.dispose](): void {
    this.#isOver = true
    this.#timer?.cancel()
    for (const circuit of this.#open.keys()) circuit.cut()
  }

  async #count(building: Promise<OnionCircuit>): Promise<OnionCircuit> {
    this.#building += 1
    try {
      return await building
    } finally {
      this.#building -= 1
    }
  }

  async #find(wish: RouteWish): Promise<OnionCircuit> {
    const { last, without, worn, isAnonymous } = wish
    for (const [spare, agents] of isAnonymous ? [] : this.#spares) {
      if (agents.some((agent) => agent === last?.agent || agent === without)) continue
      this.#spares.delete(spare)
      try {
        await this.#extend(spare, last ?? (await this.#another([...agents, without])))
        return this.#keep(spare, worn)
      } catch {
        // An agent on it has gone. Another route may still work.
        spare.cut()
      }
    }
    // The mesh takes seconds to find out that an agent has gone. What fails here is avoided for this route alone, so
    // that an agent which blames the next one cannot steer other routes.
    const failed: AgentId[] = []
    for (let routes = 1; ; routes += 1) {
      const relays = await this.#agents.choose(this.#parts.hops, { ...wish, failed })
      try {
        return this.#keep(await this.#build(relays, failed), worn)
      } catch (error) {
        if (routes === routesTried || wish.signal?.aborted) throw error
      }
    }
  }

  async #prepare(): Promise<void> {
    const { hops, routesMax } = this.#parts
    const isFull = this.#spares.size >= sparesMax || this.size >= routesMax
    if (hops < 2 || isFull || this.#isOver) return
    try {
      const relays = await this.#agents.choose(hops - 1)
      const spare = this.#keep(await this.#count(this.#build(relays)))
      const agents = relays.map(({ agent }) => agent)
      this.#spares.set(spare, agents)
    } catch {
      // It is built when it is needed.
    }
  }

  async #another(agents: readonly (AgentId | undefined)[]): Promise<RelayAgent> {
    const found = (await this.#parts.relays()).find(({ agent }) => !agents.includes(agent))
    if (found === undefined) throw new Error('no other agent is there')
    return found
  }

  /** Adds the agent that could not be reached to `failed`. */
  async #build(relays: readonly RelayAgent[], failed: AgentId[] = []): Promise<OnionCircuit> {
    let circuit: OnionCircuit | undefined
    for (const relay of relays) {
      try {
        if (circuit === undefined) circuit = await this.#begin(relay)
        else await this.#extend(circuit, relay)
      } catch (error) {
        circuit?.cut()
        failed.push(relay.agent)
        throw error
      }
    }
    return circuit as OnionCircuit
  }

  async #begin(first: RelayAgent): Promise<OnionCircuit> {
    const { agent, random } = this.#parts
    const opening = agent().stream(first.agent, onionStreamType)
    const stream = await this.#inTime(opening, 0).catch((error) => {
      opening.then(cut, () => {})
      throw error
    })
    const reader = new TunnelReader(stream)
    const used = () => this.#used(circuit)
    const route = new OnionRoute(random)
    const inTime = <Value>(answer: Promise<Value>) => this.#inTime(answer, route.length)
    const circuit = new OnionCircuit({ stream, reader, route, used, inTime }, first.agent)
    try {
      const call = this.#call(first, 0)
      stream.write(padCell(call.request, random))
      const answer = await this.#inTime(reader.take(cellBytes), 0)
      route.add(keysOf(call.finish(answer.slice(0, hopAnswerBytes))))
      return circuit
    } catch (error) {
      circuit.cut()
      throw error
    }
  }

  async #extend(circuit: OnionCircuit, relay: RelayAgent): Promise<void> {
    const { route } = circuit
    const call = this.#call(relay, route.length)
    const data = concatBytes(publicKeyOf(relay.agent), call.request)
    const answer = await circuit.ask({ kind: 'extend', data }, 'extended')
    route.add(keysOf(call.finish(answer)))
    circuit.last = relay.agent
    circuit.agents.push(relay.agent)
  }

  /** An agent that has fallen silent must leave time for routes through others. */
  #inTime<Value>(answer: Promise<Value>, place: number): Promise<Value> {
    const { clock, buildMs, delayMs } = this.#parts
    const timeoutMs = buildMs / routesTried + delaysWaited * place * delayMs
    return withDeadline(answer, { clock, timeoutMs, what: 'an agent on an onion route' })
  }

  #keep(circuit: OnionCircuit, worn?: () => void): OnionCircuit {
    const isNew = !this.#open.has(circuit)
    const nowMs = this.#parts.clock.monotonicMs()
    const wornMs = Number.NEGATIVE_INFINITY
    this.#open.set(circuit, { sinceMs: nowMs, worn, usedMs: nowMs, cells: 0, wornMs })
    const ended = () => {
      this.#open.delete(circuit)
      this.#spares.delete(circuit)
    }
    if (isNew) circuit.stream.closed().then(ended, ended)
    this.#look()
    return circuit
  }

  #used(circuit: OnionCircuit): void {
    const state = this.#open.get(circuit)
    if (state === undefined) return
    state.usedMs = this.#parts.clock.monotonicMs()
    state.cells += 1
  }

  #look(): void {
    this.#timer ??= choreClock(this.#parts.clock).setTimer(lookMs, () => {
      this.#timer = undefined
      for (const [circuit, state] of this.#open) this.#judge(circuit, state)
      if (this.#open.size > 0 && !this.#isOver) this.#look()
    })
  }

  /** Ends a route on which nothing has travelled for long, and has one replaced that was used enough. */
  #judge(circuit: OnionCircuit, state: Open): void {
    const { clock, idleMs, rotateMs, rotateBytes } = this.#parts
    const nowMs = clock.monotonicMs()
    const isOld = nowMs - state.sinceMs >= rotateMs
    const isWorn = isOld || (rotateBytes > 0 && state.cells * cellBytes >= rotateBytes)
    if (nowMs - state.usedMs >= idleMs || (isWorn && this.#spares.has(circuit))) circuit.cut()
    else if (isWorn && nowMs - state.wornMs >= replacementMs) {
      state.wornMs = nowMs
      state.worn?.()
    }
  }

  #call({ agent, sealKey }: RelayAgent, place: number) {
    const { random, delayMs } = this.#parts
    const terms: HopTerms = { place, delayMs }
    const call = callHop({ relay: publicKeyOf(agent), sealKey }, terms, random)
    if (call === undefined) throw new Error('an agent has an unusable key in its record')
    return call
  }
}

function keysOf(finished: ReturnType<NonNullable<ReturnType<typeof callHop>>['finish']>): HopKeys {
  if (!finished.ok) throw new Error(`an agent did not prove its identity: ${finished.fault}`)
  return finished.value
}
