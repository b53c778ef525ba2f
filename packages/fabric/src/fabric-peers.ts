// The half of a fabric that finds peers and manages the sessions with them. fabric.ts adds the messages.

import { is } from '@myelin/base/options'
import type {
  CircuitState,
  ConnectOptions,
  HandshakeCounts,
  Hiding,
  KeepOptions,
  KnownPeer,
  PeerEvent,
  PeerInfo,
  PeerTarget,
  PoolStats,
  Targets,
  Traffic,
} from '@myelin/connections'
import { checkOptions, FabricError, infoOf } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { RequestOptions, Session, SessionErrorCode } from '@myelin/session'
import { accessTypeName, introductionsTypeName, type MessageTypes } from '@myelin/wire'
import { broadcastRules, connectRules } from './call-options.ts'
import type { FabricWorks } from './fabric-parts.ts'
import type { AgentSessions } from './member-groups.ts'
import type { DeliveryOptions } from './messages/message.ts'
import { askUnguarded } from './messages/posting.ts'
import { flush, pingAfterShortQueue } from './topics/round-trip.ts'

/** Why a session with a peer has to end. The peer is told the code; the reason is for the log. */
export interface Expulsion {
  readonly code: SessionErrorCode
  readonly reason: string
}

export class FabricPeers {
  readonly id: AgentId
  readonly types: MessageTypes
  readonly sessions: AgentSessions = {
    keep: (to, options) => this.keep(to, options),
    ping: (to) => this.ping(to),
    flush: (to, options) => this.flush(to, options),
    watch: (listener) => this.watchPeers(listener),
    learn: (peer) => this.learn(peer),
    known: (agent) => this.known(agent),
    resolve: (to) => this.resolve(to),
  }
  /** @internal */
  readonly targets: Targets
  /** @internal */
  readonly hiding: Hiding
  readonly #parts: FabricWorks

  /** @internal */
  constructor(id: AgentId, works: FabricWorks) {
    this.id = id
    this.types = works.types
    this.targets = works.targets
    this.hiding = works.hiding
    this.#parts = works
  }

  get addresses(): readonly string[] {
    const end = `/p2p/${this.id}`
    return this.#parts.reception.addresses.map((address) =>
      address.endsWith(end) ? address : address + end,
    )
  }

  /** Whether messages may cause an attempt to connect to the peer. */
  circuit(agent: AgentId): CircuitState {
    return this.#parts.connections.circuit(agent)
  }

  /** Connections that are not sessions yet. */
  get handshakes(): HandshakeCounts {
    return this.#parts.reception.counts
  }

  /** Adds addresses of a peer without connecting. */
  learn(peer: KnownPeer): void {
    this.#parts.connections.book.learn(peer)
  }

  /** Returns what is known about how to reach a peer. */
  known(agent: AgentId): KnownPeer | undefined {
    return this.#parts.connections.book.get(agent)
  }

  /** Returns the agent id that a target stands for. Throws `FABRIC_PEER_UNKNOWN`. */
  resolve(to: PeerTarget): AgentId {
    return this.targets.resolve(to)
  }

  /**
   * Calls `learnName` before a name is looked up, so that it can `learn` further agents of that
   * name.
   */
  beforeLookup(learnName: (name: string) => void): void {
    this.targets.learnName = learnName
  }

  /** Asks `find` first which agent a target stands for. It returns undefined for targets that are not its own. */
  findBy(find: (target: string) => AgentId | undefined): void {
    this.targets.finders.push(find)
  }

  /** Asks `find` about names that no peer has. */
  findOtherwise(find: (name: string) => AgentId | undefined): void {
    this.targets.findOtherwise = find
  }

  /** From now on the peer is called only at these addresses; without any, at all that are known. */
  pin(agent: AgentId, addresses?: readonly string[]): void {
    this.#parts.connections.book.pin(agent, addresses)
  }

  async connect(to: PeerTarget, options: ConnectOptions = {}): Promise<PeerInfo> {
    checkOptions('connect', options, connectRules)
    const finding = this.targets.whenResolved(to, { signal: options.signal })
    if (finding !== undefined) await finding
    return infoOf(await this.#parts.connections.link(this.targets.other(to), options, true))
  }

  /**
   * Moves to a better path without losing a message: opens a session over one of the addresses,
   * which replaces the one in use. If no address answers, the old session stays in use.
   */
  async move(to: PeerTarget, addresses: readonly string[]): Promise<PeerInfo> {
    return infoOf(await this.#parts.connections.move(this.targets.other(to), addresses))
  }

  keep(to: PeerTarget, options: KeepOptions = {}): Disposable {
    checkOptions('sessions.keep', options, { attemptsMax: is.number })
    return this.#parts.connections.keep(this.targets.other(to), options)
  }

  /** Each later attempt to connect to the peer shows a token from `source`. @internal */
  dialWithTokens(
    peer: AgentId,
    source: (signal: AbortSignal) => Promise<Uint8Array | undefined>,
  ): void {
    this.#parts.connections.tokenSources.set(peer, source)
  }

  async showAccessToken(
    to: PeerTarget,
    token: Uint8Array,
    options: Pick<RequestOptions, 'signal' | 'timeoutMs'> = {},
  ): Promise<void> {
    checkOptions('security.show', options, { signal: is.signal, timeoutMs: is.number })
    const finding = this.targets.whenResolved(to, options)
    if (finding !== undefined) await finding
    await this.targets.through(to, options, (link) =>
      askUnguarded(link, accessTypeName, token, options, this.types),
    )
  }

  /** Tells a connected peer about other agents. Returns false if it is not connected, or may not be told. */
  introduce(to: AgentId, payload: Uint8Array): boolean {
    const link = this.#parts.connections.links.get(to)
    if (link?.gate.isInAudience !== true) return false
    link.session.post(introductionsTypeName, payload)
    return true
  }

  async disconnect(agent: AgentId): Promise<void> {
    const links = this.#parts.connections.links.all(agent)
    await Promise.all(links.map((link) => link.session.close()))
  }

  /** Ends the sessions for which `judge` returns a reason. `agent` limits it to those of one peer. */
  expel(judge: (session: Session) => Expulsion | undefined, agent?: AgentId): void {
    for (const { session } of this.#parts.connections.links.all(agent)) {
      const expulsion = judge(session)
      if (expulsion !== undefined) session.expel(expulsion.code, expulsion.reason)
    }
  }

  /**
   * Keeps quiet sessions open with the peers from which a feature awaits news, unless the pool needs their place. It
   * opens no session.
   * @internal
   */
  listenTo(awaits: (agent: AgentId) => boolean): Disposable {
    const { listeners } = this.#parts.connections
    listeners.add(awaits)
    return { [Symbol.dispose]: () => void listeners.delete(awaits) }
  }

  /** Whether the agent opens a session with this peer whenever there is none. */
  isKept(agent: AgentId): boolean {
    return this.#parts.connections.keeper.isKept(agent)
  }

  isConnected(agent: AgentId): boolean {
    return this.#parts.connections.links.any(agent) !== undefined
  }

  peers(): PeerInfo[] {
    return [...this.sessionsByPeer().values()].map((session) => infoOf({ session }))
  }

  /** One session with each connected peer, for code that checks all of them regularly. */
  sessionsByPeer(): ReadonlyMap<AgentId, Session> {
    const { links } = this.#parts.connections
    const sessions = new Map<AgentId, Session>()
    for (const agent of links.agents) {
      const link = links.any(agent)
      if (link !== undefined) sessions.set(agent, link.session)
    }
    return sessions
  }

  /** All open sessions with a peer, also those that another one is replacing. */
  sessionsWith(agent: AgentId): readonly Session[] {
    const links = this.#parts.connections.links.all(agent)
    return links.map(({ session }) => session).filter(({ isOpen }) => isOpen)
  }

  async ping(to: PeerTarget): Promise<number> {
    const finding = this.targets.whenResolved(to, {})
    if (finding !== undefined) await finding
    const link = await this.#parts.connections.link(this.targets.other(to), {})
    return await pingAfterShortQueue(link)
  }

  /** Resolves when the peer has received the messages of this priority that were sent in its present session. */
  async flush(to: PeerTarget, options: Omit<DeliveryOptions, 'trace'> = {}): Promise<void> {
    checkOptions('sessions.flush', options, broadcastRules)
    const agent = this.targets.other(to)
    const link = this.#parts.connections.links.any(agent)
    if (link !== undefined) return await flush(link, this.#parts.clock, options)
    const message = `the session with ${agent} has ended, so its last messages may be lost`
    throw new FabricError('FABRIC_UNREACHABLE', message, { kind: 'recoverable' })
  }

  /** Rises while data moves to or from a peer. Give it to `withDeadline` as `progress`. */
  transferredBytes(agent: AgentId): number {
    const links = this.#parts.connections.links.all(agent)
    return links.reduce((sum, link) => sum + link.transferredBytes, 0)
  }

  traffic(): Traffic {
    return this.#parts.connections.traffic()
  }

  poolStats(): PoolStats {
    return this.#parts.connections.pool.stats
  }

  watchPeers(listener: (event: PeerEvent) => void): Disposable {
    return this.#parts.connections.events.watch(listener)
  }
}
