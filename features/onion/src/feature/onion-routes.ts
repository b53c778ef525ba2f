// The onion routes of an agent once they are used: those that it builds, and those of others that lead through it.
// A session runs within its route, so it is encrypted up to the destination.

import { tunnelStream } from '@myelin/fabric'
import {
  type FeatureHost,
  type Forgetting,
  type HealthLine,
  peerFault,
  type RemainingParts,
} from '@myelin/feature'
import type { MailKeys } from '@myelin/identity'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import type { ByteStream } from '@myelin/transport'
import { onionAddress, onionTransportName } from '@myelin/transport/hidden-address'
import type { RoutePlace } from '../route-end.ts'
import { type CircuitOptions, Circuits, type RouteWish } from './circuits.ts'
import { EntryGuards } from './entry-guards.ts'
import type { HiddenPeers } from './hidden-peers.ts'
import { HopDraw } from './hop-draw.ts'
import { onionHealth, settlingMs } from './onion-health.ts'
import { OnionRelay } from './onion-relay.ts'
import { OnionStream } from './onion-stream.ts'
import type { RelayMesh } from './relay-agents.ts'
import { groupOf, presentAgents, type RelayHost, relayAgents } from './relay-agents.ts'

export interface OnionCore {
  readonly configuration: { readonly mesh: { readonly isOn: boolean; readonly view: string } }
  readonly mesh: RelayMesh | undefined
  readonly mailKeys: MailKeys
}

export type OnionHost = FeatureHost<
  { readonly onion: CircuitOptions & { readonly hide: readonly string[] } },
  OnionCore
>

/** What the agent has before its routes are loaded. */
export interface OnionState {
  readonly hidden: HiddenPeers
  /** Public random values of an hour. */
  beacons(hour: number): readonly Uint8Array[]
  place(): Promise<RoutePlace>
}

/** It has no `close`: sessions run over it, so it is disposed after they have closed. */
export class OnionRoutes implements Disposable {
  readonly agent: RelayHost
  readonly options: CircuitOptions
  readonly circuits: Circuits
  readonly draw: HopDraw
  readonly relay: OnionRelay
  readonly #host: OnionHost
  readonly #hidden: OnionState['hidden']
  readonly #openedMs: number

  constructor(host: OnionHost, { hidden, beacons, place }: OnionState) {
    const { fabric, core, clock, random, logger } = host
    const agent = () => fabric
    this.#host = host
    this.#hidden = hidden
    this.#openedMs = clock.monotonicMs()
    this.options = host.settings.onion
    const needsRoute = (to: AgentId) => hidden.has(to) && !fabric.isConnected(to)
    this.agent = {
      fabric,
      needsRoute,
      isShut: (id) => host.judge.isShut(id),
      get mesh() {
        return core.mesh
      },
    }
    this.draw = new HopDraw({
      clock,
      random,
      agent,
      beacons,
      groupOf: (id) => groupOf(this.agent, id),
      fellBack: (hour) => logger.log('debug', 'onion-beacon-missing', { hour }),
    })
    const isThere = (id: AgentId) => presentAgents(this.agent, { service: 'onion' }).includes(id)
    this.circuits = new Circuits({
      ...this.options,
      clock,
      random,
      agent,
      draw: this.draw,
      guards: new EntryGuards({ store: host.home.store, clock, logger, isThere }),
      relays: (without) => relayAgents(this.agent, { service: 'onion', without }, random),
      isHidden: (peer) => hidden.has(peer),
    })
    const { mailKeys } = core
    this.relay = new OnionRelay({
      mailKeys,
      clock,
      random,
      logger,
      place,
      needsRoute,
      agent: fabric,
    })
  }

  /** Calls an agent through several others, of which none knows both ends. */
  dial(to: AgentId, signal: AbortSignal | undefined): Promise<ByteStream> {
    return this.#call(to, 'connect', { signal, worn: () => this.#hidden.renew(to) })
  }

  /** Does the same for an anonymous visit, which keeps its route. */
  visit(to: AgentId, signal: AbortSignal | undefined): Promise<ByteStream> {
    return this.#call(to, 'visit', { signal, isAnonymous: true })
  }

  async #call(to: AgentId, kind: 'connect' | 'visit', wish: RouteWish): Promise<ByteStream> {
    const { clock, fabric } = this.#host
    const circuit = await this.circuits.build({ ...wish, without: to })
    await circuit.ask({ kind, data: publicKeyOf(to) }, 'connected').catch((error) => {
      circuit.cut()
      throw error
    })
    const stream = new OnionStream(circuit)
    return tunnelStream(stream, stream, clock, {
      transport: onionTransportName,
      localAddress: onionAddress(fabric.id),
      remoteAddress: onionAddress(to),
    })
  }

  health(): readonly HealthLine[] {
    const hidden = this.#hidden
    const { hops, routesMax } = this.options
    const present = presentAgents(this.agent, { service: 'onion' })
    const hasFirst = present.some((agent) => !hidden.has(agent))
    const hasRoute = (peer: AgentId) =>
      hasFirst && present.length - Number(present.includes(peer)) >= hops
    return onionHealth({
      hops,
      routesMax,
      own: this.circuits.size,
      carried: this.relay.routes,
      isSettled: this.#host.clock.monotonicMs() - this.#openedMs >= settlingMs,
      hidden: hidden.peers.length,
      others: present.length,
      unreachable: hidden.peers.filter((peer) => !hasRoute(peer)).length,
      exposed: hidden.peers.filter((peer) => hidden.isExposed(peer)).length,
    })
  }

  /** No new route takes an agent that is shut out. */
  async forgetPeer(peer: AgentId, { mayEnd }: Forgetting): Promise<RemainingParts> {
    const kind = 'onion hiding'
    this.circuits.cutThrough(peer)
    const ended = mayEnd && (await this.#hidden.drop(peer)) ? [{ kind }] : []
    const isConfigured = this.#host.settings.onion.hide.includes(peer)
    const rest = isConfigured
      ? { kind, note: 'remove its id from the setting onion.hide' }
      : { kind, command: `myelin onion unhide ${peer}` }
    return { ended, remaining: this.#hidden.has(peer) ? [rest] : [], unchecked: [] }
  }

  /** Allows direct sessions with all peers again. Routes of others go on as long as `onion.isOn` is set. */
  async end(): Promise<void> {
    if (this.#host.settings.onion.hide.length > 0)
      throw peerFault('peers are hidden by the setting onion.hide; empty it, and restart the agent')
    await Promise.all(this.#hidden.peers.map((peer) => this.#hidden.close(peer)))
  }

  [Symbol.dispose](): void {
    this.relay[Symbol.dispose]()
    this.circuits[Symbol.dispose]()
  }
}
