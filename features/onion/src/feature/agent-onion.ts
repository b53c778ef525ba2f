// Hides from others with whom this agent talks: sessions with the peers that it names run over onion
// routes, and nowhere else. Every agent has this part, which knows those peers. The routes are loaded with their first use.

import { join } from 'node:path'
import { describeError, emptyBytes } from '@myelin/base'
import { fileStore } from '@myelin/base/system'
import type { PeerInfo } from '@myelin/fabric'
import type { FeatureHome, FeatureSlot } from '@myelin/feature'
import { hiddenFolder } from '@myelin/feature'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { type ByteStream, type StreamTransport, TransportError } from '@myelin/transport'
import { onionPrefix, onionTransportName } from '@myelin/transport/hidden-address'
import type { PlaceCounts } from '../route-end.ts'
import type { Circuits } from './circuits.ts'
import { HiddenPeers, type HiddenStore, onionStreamType, unreachable } from './hidden-peers.ts'
import type { HopDraw } from './hop-draw.ts'
import type { OnionHost, OnionRoutes, OnionState } from './onion-routes.ts'

type RoutesSlot = Pick<FeatureSlot<OnionRoutes>, 'open' | 'running'>

export class AgentOnion implements Disposable {
  readonly transport: StreamTransport = {
    kind: 'stream',
    name: onionTransportName,
    handles: (address) => address.startsWith(onionPrefix),
    dial: (address, options) => this.#dial(address, options?.signal),
    listen: (address) => {
      const message = `nobody can listen on ${address}; agents in a mesh are reached over onion routes anyway`
      return Promise.reject(new TransportError('TRANSPORT_ADDRESS', message, { kind: 'usage' }))
    },
  }
  /** The onion routes of this agent. */
  readonly circuits: Pick<Circuits, 'build' | 'size' | typeof Symbol.dispose>
  /** Chooses the agents of routes, and of paths through mixes. */
  readonly draw: Pick<HopDraw, 'among'>
  readonly #host: OnionHost
  readonly #slot: RoutesSlot
  readonly #hidden: HiddenPeers
  #relaying: Disposable | undefined
  #beacons: { readonly hour: number; readonly values: readonly Uint8Array[] } = {
    hour: 0,
    values: [],
  }

  constructor(host: OnionHost, slot: RoutesSlot) {
    this.#host = host
    this.#slot = slot
    this.#hidden = new HiddenPeers({
      agent: () => host.fabric,
      logger: host.logger,
      clock: host.clock,
      store: hiddenStore(host.home),
      configured: host.settings.onion.hide as readonly AgentId[],
    })
    this.circuits = {
      get size() {
        return slot.running?.circuits.size ?? 0
      },
      build: (wish) => this.#use(({ circuits }) => circuits.build(wish)),
      [Symbol.dispose]: () => slot.running?.circuits[Symbol.dispose](),
    }
    this.draw = { among: (relays, wish) => this.#use(({ draw }) => draw.among(relays, wish)) }
  }

  /** What the routes share with this part. Static, because programs have no use for it. */
  static stateOf(onion: AgentOnion): Omit<OnionState, 'place'> {
    return {
      hidden: onion.#hidden,
      beacons: (hour) => (onion.#beacons.hour === hour ? onion.#beacons.values : []),
    }
  }

  /** Routes of others that lead through this agent. */
  get routes(): number {
    return this.#slot.running?.relay.routes ?? 0
  }

  /** What this agent does for dark domains of others. Undefined if none has asked. */
  get place(): PlaceCounts | undefined {
    return this.#slot.running?.relay.place
  }

  /**
   * Adds a public random value of this hour, such as that of drand, 32 bytes. It takes part in the choice of
   * agents for onion routes and mixes, so that no one can prepare for it. Without any, the agent uses a secret of its own.
   */
  addBeacon(value: Uint8Array): void {
    const hour = Math.floor(this.#host.clock.wallMs() / 3_600_000)
    const values = this.#beacons.hour === hour ? this.#beacons.values : []
    this.#beacons = { hour, values: [...values, value.slice()].slice(-8) }
  }

  /** Gives the agent the path `circuit`. */
  start(): void {
    const { fabric } = this.#host
    fabric.hideBy(this.#hidden)
    // Mail keeps a preferred path for good, so it would wait for a route after a `hide` that has failed.
    fabric.mailbox.prefer((to) => (this.#hidden.isSettled(to) ? 'circuit' : undefined))
  }

  /** Lets members of the mesh hide their sessions with this agent, and with `isRelay` use it for their routes. */
  serve(isRelay = true): void {
    this.#hidden.listen()
    if (!isRelay) return
    this.#relaying ??= this.#host.fabric.handleStream(onionStreamType, (stream, from) =>
      this.#use(({ relay }) => relay.admit(stream, from)),
    )
  }

  /** Peers with which this agent talks over onion routes only. */
  get peers(): readonly AgentId[] {
    return this.#hidden.peers
  }

  /**
   * Talks with a peer over onion routes from now on, and the peer does the same. A session that is open
   * moves there. It outlasts restarts.
   */
  async hide(peer: AgentId): Promise<PeerInfo> {
    return await this.#hidden.open(peer)
  }

  /** Allows direct sessions with a peer again, and moves the one that is open. */
  async unhide(peer: AgentId): Promise<void> {
    await this.#hidden.close(peer)
  }

  [Symbol.dispose](): void {
    this.#hidden[Symbol.dispose]()
    this.#relaying?.[Symbol.dispose]()
    this.#slot.running?.[Symbol.dispose]()
  }

  async #dial(address: string, signal: AbortSignal | undefined): Promise<ByteStream> {
    const to = parseAgentId(address.slice(onionPrefix.length))
    if (!to.ok) throw unreachable(address, 'it names no agent')
    try {
      return await this.#use((routes) => routes.dial(to.value, signal))
    } catch (cause) {
      throw unreachable(address, describeError(cause), cause)
    }
  }

  #use<Value>(work: (routes: OnionRoutes) => Promise<Value>): Promise<Value> {
    const { running } = this.#slot
    return running === undefined ? this.#slot.open().then(work) : work(running)
  }
}

/** One file for each peer, so that several processes can change the list. */
function hiddenStore({ path, store: whole }: FeatureHome): HiddenStore {
  // A list from the store of the home would walk through all its folders.
  const store = path === undefined ? whole : fileStore(join(path, hiddenFolder))
  const prefix = path === undefined ? `${hiddenFolder}/` : ''
  return {
    list: async () =>
      (await store.list(prefix)).flatMap((key) => {
        const peer = parseAgentId(key.slice(prefix.length))
        return peer.ok ? [peer.value] : []
      }),
    set: (peer, isHidden) =>
      isHidden ? store.put(prefix + peer, emptyBytes) : store.delete(prefix + peer),
  }
}
