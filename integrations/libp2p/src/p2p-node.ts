// A libp2p node with the key of an agent, so that its peer id is the agent id. It connects to
// peers, lists them and reports what happens to them. For all other features of libp2p, use its
// property `swarm`.

import type { Connection } from '@libp2p/interface'
import type { SingleKadDHT } from '@libp2p/kad-dht'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { describeError, type Logger, silentLogger, type Timer } from '@myelin/base'
import { is } from '@myelin/base/options'
import type { AgentId, SigningKey } from '@myelin/identity'
import type { Discovery } from '@myelin/overlay'
import type { StreamTransport } from '@myelin/transport'
import { dhtDiscovery } from './dht-discovery.ts'
import { checkOptions, Libp2pError } from './errors.ts'
import { bootstrapRetryMs, lookupPausesMs, peersWanted } from './limits.ts'
import type { NatStatus } from './nat-status.ts'
import { libp2pModules } from './optional-packages.ts'
import { checkP2PConfig, type P2PConfig } from './p2p-config.ts'
import { askQuantumKey, showQuantumKey } from './quantum-identity.ts'
import { libp2pTransport } from './session-transport.ts'
import { createSwarm, type Swarm, type SwarmParts } from './swarm.ts'

const { peerIdFromString } = libp2pModules().peerId

/** What a node needs beside its settings. */
export interface P2PNodeParts extends SwarmParts {
  /** An ML-DSA-87 key of the same agent. Other nodes read and verify it with `quantumKeyOf`. */
  readonly quantumKey?: SigningKey | undefined
  readonly logger?: Logger
}

/**
 * A peer that the node is connected to. The id of a peer that is not a Myelin agent need not be an
 * agent id.
 */
export interface P2PPeer {
  /** The peer id. */
  readonly peer: string
  /** The multiaddr of the peer. */
  readonly remoteAddress: string
  /** Which side opened the connection. */
  readonly direction: 'in' | 'out'
  /** Whether all connections to the peer lead through a relay. */
  readonly isRelayed: boolean
  /**
   * The handshake of the connection. The hybrid one is `/noise-mlkem768-hfs/0.1.0`, or `0.2.0` with
   * nodes that use that name for it.
   */
  readonly encryption: string
  /** When the connection was opened, in ms since 1970. */
  readonly connectedMs: number
  /** The last measured round-trip time, in ms; undefined until there is one. */
  readonly roundTripMs: number | undefined
}

/** What `watch` reports. */
export type P2PEvent =
  | { readonly kind: 'connected'; readonly peer: P2PPeer }
  /** There is now a direct connection to a peer that only a relay could reach before. */
  | { readonly kind: 'direct'; readonly peer: P2PPeer }
  | { readonly kind: 'disconnected'; readonly peer: string }
  /** The addresses of this node have changed. */
  | { readonly kind: 'addresses'; readonly addresses: readonly string[] }

const brokenCircuits: ReadonlySet<string> = new Set(['StreamResetError', 'UnexpectedEOFError'])

/** Starts a node. Throws `LIBP2P_OPTION`, and whatever libp2p throws where it cannot listen. */
export async function startP2PNode(
  parts: P2PNodeParts,
  given?: Partial<P2PConfig>,
): Promise<P2PNode> {
  const config = checkP2PConfig(given)
  const node = new P2PNode(await createSwarm(config, parts), config, parts)
  if (parts.quantumKey !== undefined) await showQuantumKey(node.swarm, parts, parts.quantumKey)
  return node
}

/** A running libp2p node of an agent. */
export class P2PNode implements AsyncDisposable {
  /** The agent id, which is also the peer id. */
  readonly agent: AgentId
  /** The node as libp2p knows it, with all of libp2p's own features. */
  readonly swarm: Swarm
  /** The settings, with defaults filled in. */
  readonly config: P2PConfig
  /** A transport for sessions between agents, with addresses `/libp2p/…/p2p/<agent id>`. */
  readonly sessions: StreamTransport = libp2pTransport(this)
  /** Finds the members of a mesh in the DHT. */
  readonly discovery: Discovery
  readonly #parts: P2PNodeParts
  readonly #watchers = new Set<(event: P2PEvent) => void>()
  readonly #closing = new AbortController()
  #retry: Timer | undefined

  constructor(swarm: Swarm, config: P2PConfig, parts: P2PNodeParts) {
    this.agent = parts.keys.agent
    this.swarm = swarm
    this.config = config
    this.#parts = parts
    this.discovery = dhtDiscovery(this, parts.clock)
    swarm.addEventListener('connection:open', ({ detail }) => this.#opened(detail))
    swarm.addEventListener('peer:disconnect', ({ detail }) => this.#left(detail.toString()))
    swarm.addEventListener('self:peer:update', () => {
      this.#tell({ kind: 'addresses', addresses: this.addresses })
    })
    swarm.addEventListener('peer:discovery', ({ detail: { id } }) => {
      if (this.peers.length < peersWanted) void this.#tryDial(`/p2p/${id}`)
    })
    void this.#begin()
  }

  /**
   * The multiaddrs under which other peers can reach this node, including those through relays.
   * Each ends in `/p2p/<agent id>`.
   */
  get addresses(): string[] {
    return this.swarm.getMultiaddrs().map(String)
  }

  /** The peers that the node is connected to. */
  get peers(): P2PPeer[] {
    return this.swarm.getPeers().flatMap((id) => this.peer(id.toString()) ?? [])
  }

  /** Whether other peers can reach this node directly. */
  get natStatus(): NatStatus {
    return this.swarm.services.addresses.natStatus()
  }

  /** The connected peer with this id; undefined if there is none. */
  peer(id: string): P2PPeer | undefined {
    const connection = this.connection(id)
    return connection && peerOf(connection)
  }

  /** The best connection to a peer, where a direct one comes before one through a relay. */
  connection(id: string): Connection | undefined {
    const open = this.swarm
      .getConnections(peerIdFromString(id))
      .filter(({ status }) => status === 'open')
    return open.find(({ direct }) => direct) ?? open[0]
  }

  /**
   * Connects to a peer by its peer id, which libp2p then looks up, or by a multiaddr that ends in
   * `/p2p/<peer id>`. Throws `LIBP2P_OPTION` or `LIBP2P_UNREACHABLE`.
   */
  async dial(
    target: string,
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<P2PPeer> {
    checkOptions('libp2p.dial', options, { signal: is.signal })
    const { signal } = options
    const address = parseTarget(target)
    const signals = signal === undefined ? [] : [signal]
    const limits = { signal: AbortSignal.any([this.#closing.signal, ...signals]) }
    const attempt = () => this.swarm.dial(address, limits)
    try {
      // The relay may have accepted a connection to the peer while the peer's own connection was
      // ending.
      const isBroken = ({ name }: Error) => brokenCircuits.has(name)
      const again = (error: Error) => (isBroken(error) ? attempt() : Promise.reject(error))
      return peerOf(await attempt().catch(again))
    } catch (cause) {
      signal?.throwIfAborted()
      const message = `libp2p cannot reach ${target}: ${describeError(cause)}; check that it runs, or name a relay`
      throw new Libp2pError('LIBP2P_UNREACHABLE', message, { cause, kind: 'recoverable' })
    }
  }

  /**
   * The ML-DSA-87 key of a connected peer, 2,592 bytes, which the peer has proved for this
   * connection. Throws `LIBP2P_PROTOCOL` if the peer has no such key.
   */
  async quantumKeyOf(id: string): Promise<Uint8Array> {
    const connection = this.connection(id)
    if (connection !== undefined) return await askQuantumKey(connection)
    const message = `${id} is not connected; dial it first`
    throw new Libp2pError('LIBP2P_OPTION', message, { kind: 'usage' })
  }

  /** Closes all connections to a peer. */
  async disconnect(id: string): Promise<void> {
    await this.swarm.hangUp(peerIdFromString(id))
  }

  /** Calls `watcher` for each event, until you dispose the result. */
  watch(watcher: (event: P2PEvent) => void): Disposable {
    this.#watchers.add(watcher)
    return { [Symbol.dispose]: () => void this.#watchers.delete(watcher) }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort()
    this.#retry?.cancel()
    await this.swarm.stop()
  }

  #tell(event: P2PEvent): void {
    for (const watcher of this.#watchers) watcher(event)
  }

  #opened(connection: Connection): void {
    const peer = peerOf(connection)
    const others = this.swarm
      .getConnections(connection.remotePeer)
      .filter(({ id, status }) => id !== connection.id && status === 'open')
    if (others.length === 0) this.#tell({ kind: 'connected', peer })
    else if (connection.direct && !others.some(({ direct }) => direct))
      this.#tell({ kind: 'direct', peer })
  }

  #left(peer: string): void {
    this.#tell({ kind: 'disconnected', peer })
    if (this.peers.length === 0) this.#beginAgain()
  }

  async #begin(): Promise<void> {
    const { bootstrap } = this.config
    await Promise.all(bootstrap.map((address) => this.#tryDial(address)))
    if (bootstrap.length === 0) return
    if (this.peers.length === 0) this.#beginAgain()
    else this.#fillTable(lookupPausesMs)
  }

  /** The DHT pings a new contact once, and would come back to one that was slow only after five minutes. */
  #fillTable([pauseMs, ...later]: readonly number[]): void {
    if (pauseMs === undefined || this.#closing.signal.aborted) return
    this.#retry?.cancel()
    this.#retry = this.#parts.clock.setTimer(pauseMs, () => {
      const dht = this.swarm.services.dht as SingleKadDHT
      if (dht.routingTable.size >= dht.k) return
      const signal = AbortSignal.any([this.#closing.signal, AbortSignal.timeout(pauseMs)])
      const self = this.swarm.peerId.toMultihash().bytes
      const lookUp = async () => {
        for await (const _ of dht.getClosestPeers(self, { signal }));
      }
      lookUp().catch(() => {})
      this.#fillTable(later)
    })
  }

  #beginAgain(): void {
    if (this.#closing.signal.aborted) return
    this.#retry?.cancel()
    this.#retry = this.#parts.clock.setTimer(bootstrapRetryMs, () => void this.#begin())
  }

  async #tryDial(target: string): Promise<void> {
    const { logger = silentLogger } = this.#parts
    await this.dial(target).catch((error) => {
      if (this.#closing.signal.aborted) return
      logger.log('debug', 'libp2p-dial-failed', { address: target, reason: describeError(error) })
    })
  }
}

function peerOf(connection: Connection): P2PPeer {
  const { remotePeer, remoteAddr, direction, direct, encryption = '', timeline, rtt } = connection
  return {
    peer: remotePeer.toString(),
    remoteAddress: remoteAddr.toString(),
    direction: direction === 'inbound' ? 'in' : 'out',
    isRelayed: !direct,
    encryption,
    connectedMs: timeline.open,
    roundTripMs: rtt,
  }
}

function parseTarget(target: string): Multiaddr | ReturnType<typeof peerIdFromString> {
  try {
    const id = /^(?:\/p2p\/)?([^/]+)$/.exec(target)?.[1]
    return id === undefined ? multiaddr(target) : peerIdFromString(id)
  } catch (cause) {
    const message = `"${target}" is neither a peer id nor a multiaddr that ends in /p2p/<peer id>`
    throw new Libp2pError('LIBP2P_OPTION', message, { cause, kind: 'usage' })
  }
}
