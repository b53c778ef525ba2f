// Draws the agents of onion routes and of paths through mixes, by the rules of `HopChooser`. Its cryptography is
// loaded with the first draw.

import type { Clock, Random } from '@myelin/base'
import type { Agent } from '@myelin/fabric'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import type { HopChooser } from '../hop-choice.ts'
import type { RelayAgent } from './relay-agents.ts'

export interface HopDrawParts {
  readonly clock: Clock
  readonly random: Random
  agent(): Pick<Agent, 'id'>
  /** The network in which an agent is. */
  groupOf(agent: AgentId): string
  /** Public random values of an hour, which no agent controls. */
  beacons(hour: number): readonly Uint8Array[]
  /** Called once in an hour without beacons. */
  fellBack(hour: number): void
}

export interface DrawWish {
  readonly count: number
  /** Agents that are on the way in any case. */
  readonly fixed?: readonly RelayAgent[]
  /** Where the way leads; this agent by default. */
  readonly to?: AgentId | undefined
}

export class HopDraw {
  readonly #parts: HopDrawParts
  #chooser: Promise<HopChooser> | undefined

  constructor(parts: HopDrawParts) {
    this.#parts = parts
  }

  /** Returns up to `count` of the agents, in their order on the way. */
  async among(relays: readonly RelayAgent[], wish: DrawWish): Promise<readonly RelayAgent[]> {
    const { agent, groupOf, clock } = this.#parts
    this.#chooser ??= this.#openChooser()
    const { count, fixed = [], to = agent().id } = wish
    const candidateOf = (relay: RelayAgent) => ({ ...relay, publicKey: publicKeyOf(relay.agent) })
    return (await this.#chooser).choose(relays.map(candidateOf), {
      count,
      fixed: fixed.map(candidateOf),
      to: { publicKey: publicKeyOf(to), group: groupOf(to) },
      nowMs: clock.wallMs(),
    })
  }

  async #openChooser(): Promise<HopChooser> {
    const { HopChooser } = await import('../hop-choice.ts')
    const { agent, groupOf, random, beacons, fellBack } = this.#parts
    const { id } = agent()
    return new HopChooser({
      random,
      beacons,
      fellBack,
      own: { publicKey: publicKeyOf(id), group: groupOf(id) },
      // The identity key may be in a provider that cannot do this.
      seed: random.fill(new Uint8Array(32)),
    })
  }
}
