// Chooses the agents of an onion route. The first one stays the same, so that few agents learn who calls. The
// others differ each time, and are in different networks as far as possible.

import type { Clock, Random } from '@myelin/base'
import type { Agent } from '@myelin/fabric'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import type { HopChooser } from '@myelin/privacy/dark'
import { TransportError } from '@myelin/transport'
import type { RelayAgent } from './relay-agents.ts'

export interface RouteAgentParts {
  readonly clock: Clock
  readonly random: Random
  agent(): Pick<Agent, 'id'>
  /** The agents that are there, without this one. */
  relays(): Promise<readonly RelayAgent[]>
  /** The network in which an agent is. */
  groupOf(agent: AgentId): string
  /** Public random values of an hour, which no agent controls. */
  beacons(hour: number): readonly Uint8Array[]
  /** Called once in an hour without beacons. */
  fellBack(hour: number): void
}

export interface AgentWish {
  /** The last agent, if it matters. */
  readonly last?: RelayAgent | undefined
  /** An agent that must not be on the route. */
  readonly without?: AgentId | undefined
  /** Agents that could not be reached, the latest last. They are left out as long as there are enough others. */
  readonly failed?: readonly AgentId[]
}

export class RouteAgents {
  readonly #parts: RouteAgentParts
  /** First agents, in the order in which they are preferred. */
  readonly #guards: AgentId[] = []
  #chooser: Promise<HopChooser> | undefined

  constructor(parts: RouteAgentParts) {
    this.#parts = parts
  }

  /** Returns as many agents as a route has hops, `last` at its end. Rejects if there are too few. */
  async choose(hops: number, wish: AgentWish = {}): Promise<readonly RelayAgent[]> {
    const { last, without, failed = [] } = wish
    const all = await this.#parts.relays()
    let relays = all.filter(({ agent }) => agent !== without && agent !== last?.agent)
    const wanted = last === undefined ? hops : hops - 1
    if (relays.length < wanted) {
      const message = `an onion route needs ${wanted} other agents, but only ${relays.length} are there`
      throw new TransportError('TRANSPORT_UNREACHABLE', message, { kind: 'recoverable' })
    }
    for (const avoided of failed.toReversed())
      if (relays.length > wanted) relays = relays.filter(({ agent }) => agent !== avoided)
    const end = last === undefined ? [] : [last]
    const guard = this.#guardAmong(relays)
    const start = guard === undefined || wanted === 0 ? [] : [guard]
    const chosen = await this.#draw(
      relays.filter((one) => one !== guard),
      { count: wanted - start.length, fixed: [...start, ...end], to: without ?? last?.agent },
    )
    const route = [...start, ...chosen, ...end]
    if (guard === undefined && wanted > 0 && route[0] !== undefined)
      this.#guards.push(route[0].agent)
    return route
  }

  async #draw(
    relays: readonly RelayAgent[],
    wish: {
      readonly count: number
      readonly fixed: readonly RelayAgent[]
      readonly to: AgentId | undefined
    },
  ): Promise<readonly RelayAgent[]> {
    const { agent, groupOf, clock } = this.#parts
    this.#chooser ??= this.#openChooser()
    const { count, fixed, to = agent().id } = wish
    const candidateOf = (relay: RelayAgent) => ({ ...relay, publicKey: publicKeyOf(relay.agent) })
    return (await this.#chooser).choose(relays.map(candidateOf), {
      count,
      fixed: fixed.map(candidateOf),
      to: { publicKey: publicKeyOf(to), group: groupOf(to) },
      nowMs: clock.wallMs(),
    })
  }

  async #openChooser(): Promise<HopChooser> {
    const { HopChooser } = await import('@myelin/privacy/dark')
    const { agent, groupOf, random, beacons, fellBack } = this.#parts
    const { id } = agent()
    return new HopChooser({
      ...{ random, beacons, fellBack },
      own: { publicKey: publicKeyOf(id), group: groupOf(id) },
      // The identity key may be in a provider that cannot do this.
      seed: random.fill(new Uint8Array(32)),
    })
  }

  #guardAmong(relays: readonly RelayAgent[]): RelayAgent | undefined {
    for (const guard of this.#guards) {
      const found = relays.find(({ agent }) => agent === guard)
      if (found !== undefined) return found
    }
    return undefined
  }
}
