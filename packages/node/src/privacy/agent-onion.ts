// Hides from others with whom this agent talks: sessions with the peers that it names run over onion
// routes, and nowhere else. Routes are replaced from time to time, without losing a message.

import { type Clock, describeError, type Logger, type Random } from '@myelin/base'
import type { PeerInfo } from '@myelin/fabric'
import type { AgentId, MailKeys } from '@myelin/identity'
import type { PlaceCounts } from '@myelin/privacy/dark'
import type { AgentCore } from '../agent/core.ts'
import { registerBytes } from '../control/byte-types.ts'
import type { AgentMesh } from '../mesh/agent-mesh.ts'
import { type CircuitOptions, Circuits } from './circuits.ts'
import { HopDraw } from './hop-draw.ts'
import { OnionRelay } from './onion-relay.ts'
import { OnionTransport, onionAddress } from './onion-transport.ts'
import { groupOf, relayAgents } from './relay-agents.ts'

export interface AgentOnionParts {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly mailKeys: MailKeys
  readonly options: CircuitOptions
  agent(): AgentCore & { readonly mesh: AgentMesh | undefined }
}

/** Asks a peer to hide the connection on its side, too. */
const wishType = 'onion-peer'
const wishes = { unhide: 0, hide: 1 } as const

export class AgentOnion implements Disposable {
  readonly transport: OnionTransport
  /** The onion routes of this agent. */
  readonly circuits: Circuits
  /** Chooses the agents of routes, and of paths through mixes. */
  readonly draw: HopDraw
  readonly #parts: AgentOnionParts
  readonly #hidden = new Set<AgentId>()
  #relay: OnionRelay | undefined
  #beacons: { readonly hour: number; readonly values: readonly Uint8Array[] } = {
    hour: 0,
    values: [],
  }

  constructor(parts: AgentOnionParts) {
    this.#parts = parts
    const { clock, random, options } = parts
    const agent = () => parts.agent().fabric
    const relays = () => relayAgents(parts.agent(), { service: 'onion' }, random)
    this.draw = new HopDraw({
      ...{ clock, random, agent },
      groupOf: (id) => groupOf(parts.agent(), id),
      beacons: (hour) => (this.#beacons.hour === hour ? this.#beacons.values : []),
      fellBack: (hour) => parts.logger.log('debug', 'onion-beacon-missing', { hour }),
    })
    this.circuits = new Circuits({ ...options, clock, random, agent, relays, draw: this.draw })
    this.transport = new OnionTransport({
      ...{ clock, circuits: this.circuits, agent },
      worn: (peer) => this.#renew(peer),
    })
  }

  /** Routes of others that lead through this agent. */
  get routes(): number {
    return this.#relay?.routes ?? 0
  }

  /** What this agent does for dark domains of others. Undefined if none has asked. */
  get place(): PlaceCounts | undefined {
    return this.#relay?.place
  }

  /**
   * Adds a public random value of this hour, such as that of drand, 32 bytes. It takes part in the choice of
   * agents for onion routes and mixes, so that no one can prepare for it. Without any, the agent uses a secret of its own.
   */
  addBeacon(value: Uint8Array): void {
    const hour = Math.floor(this.#parts.clock.wallMs() / 3_600_000)
    const values = this.#beacons.hour === hour ? this.#beacons.values : []
    this.#beacons = { hour, values: [...values, value.slice()].slice(-8) }
  }

  /** Lets others use this agent for their routes. */
  serve(): void {
    const { fabric } = this.#parts.agent()
    if (this.#relay !== undefined) return
    this.#relay = new OnionRelay({ ...this.#parts, agent: fabric })
    registerBytes(fabric, wishType)
    // A direct call of the peer would show what this agent's peer hides.
    fabric.handle(wishType, ({ from, payload }) => {
      if ((payload as Uint8Array)[0] === wishes.hide) this.#keepHidden(from)
      else this.#forget(from)
      return payload
    })
  }

  /** Peers with which this agent talks over onion routes only. */
  get peers(): readonly AgentId[] {
    return [...this.#hidden]
  }

  /**
   * Talks with a peer over onion routes from now on, and the peer does the same. A session that is open
   * moves there.
   */
  async hide(peer: AgentId): Promise<PeerInfo> {
    const info = await this.#parts.agent().fabric.move(peer, [onionAddress(peer)])
    this.#keepHidden(peer)
    await this.#tell(peer, wishes.hide)
    return info
  }

  /** Allows direct sessions with a peer again. */
  async unhide(peer: AgentId): Promise<void> {
    await this.#tell(peer, wishes.unhide).catch(() => {})
    this.#forget(peer)
  }

  [Symbol.dispose](): void {
    this.#relay?.[Symbol.dispose]()
    this.circuits[Symbol.dispose]()
  }

  async #tell(peer: AgentId, wish: number): Promise<void> {
    const { fabric } = this.#parts.agent()
    registerBytes(fabric, wishType)
    await fabric.request(peer, wishType, Uint8Array.of(wish))
  }

  #keepHidden(peer: AgentId): void {
    this.#parts.agent().fabric.pin(peer, [onionAddress(peer)])
    this.#hidden.add(peer)
  }

  #forget(peer: AgentId): void {
    this.#hidden.delete(peer)
    this.#parts.agent().fabric.pin(peer)
  }

  /** Moves the session to another route, without losing a message. */
  #renew(peer: AgentId): void {
    const { fabric } = this.#parts.agent()
    if (!fabric.isConnected(peer)) return
    fabric.move(peer, [onionAddress(peer)]).catch((error) => {
      const reason = describeError(error)
      this.#parts.logger.log('debug', 'onion-route-stays', { peer, reason })
    })
  }
}
