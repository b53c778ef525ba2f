// Implements the `Agent` interface by the parts that fabric-parts.ts assembles. Messages leave
// through `Messenger` or `mailSender` and arrive through `Dispatcher`; peers come in through
// `Reception`. The file is one table: each member of the interface, and the part that serves it.

import { withDeadline } from '@myelin/base'
import { is } from '@myelin/base/options'
import type { Gate } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { RequestOptions, Session, SessionErrorCode, SessionStream } from '@myelin/session'
import { accessTypeName, introductionsTypeName, type MessageTypes } from '@myelin/wire'
import type { Agent } from './agent.ts'
import {
  checkSendOptions,
  connectRules,
  deliveryRules,
  groupRules,
  publishRules,
} from './call-options.ts'
import type { KnownPeer, PeerTarget } from './connections/address-book.ts'
import type { CircuitState } from './connections/circuit-breaker.ts'
import type { CloseOptions } from './connections/closing.ts'
import type { ConnectOptions } from './connections/dialer.ts'
import type { HandshakeCounts } from './connections/handshake-limiter.ts'
import type { KeepOptions } from './connections/keeper.ts'
import { infoOf } from './connections/peer-events.ts'
import type { PeerEvent, PeerInfo, Traffic } from './connections/peer-info.ts'
import type { PoolStats } from './connections/pool.ts'
import type { Targets } from './connections/targets.ts'
import type {
  DatagramChannel,
  GroupOptions,
  MulticastGroup,
  OwnedGroup,
} from './datagrams/ports.ts'
import type { DeliveryCounts } from './delivery/delivery-receiver.ts'
import { checkOptions, FabricError } from './errors.ts'
import { assemble, type FabricParts, type FabricWorks, shutDown } from './fabric-parts.ts'
import { mailSender, type SendMail } from './mail-sender.ts'
import type { Mailbox } from './mailbox/mailbox.ts'
import type { PathExplanation } from './mailbox/path-choice.ts'
import type { MailReader, ReaderOptions } from './mailbox/reader.ts'
import type { Receipt } from './mailbox/receipt.ts'
import type { BroadcastOutcome } from './messages/audience.ts'
import { Audience, type TellOptions } from './messages/audience.ts'
import type { HiddenRoutes } from './messages/circuit-path.ts'
import type { Deliverable } from './messages/deliverable.ts'
import type { Deferral } from './messages/dispatcher.ts'
import { EarlyArrivals } from './messages/early-arrivals.ts'
import type { DispatchCounts } from './messages/handler-runs.ts'
import type {
  DeliveryOptions,
  Handler,
  HandlerInput,
  MailSendOptions,
  MessageOptions,
  PathOptions,
  Received,
  SendOptions,
} from './messages/message.ts'
import { askUnguarded, encodePayload } from './messages/posting.ts'
import type { Shedding } from './messages/shedding.ts'
import { withReasons } from './messages/stream-refusal.ts'
import { Messenger } from './messenger.ts'
import type {
  PublicationHandler,
  PublishOptions,
  PublishOutcome,
  Subscription,
  TopicReader,
} from './topics/ports.ts'
import { flush, pingAfterShortQueue } from './topics/round-trip.ts'

/** Counters of acknowledged messages in both directions. */
export interface DeliveryStats extends DeliveryCounts {
  /** This agent's unacknowledged messages, and their bytes. */
  readonly pending: number
  readonly pendingBytes: number
}

/** Why a session with a peer has to end. The peer is told the code; the reason is for the log. */
export interface Expulsion {
  readonly code: SessionErrorCode
  readonly reason: string
}

/** A handler for messages about one resource. */
export interface AboutHandler {
  readonly handler: Handler<unknown>
  /** The name of the resource in permission rules. */
  readonly about: string
}

/** The implementation of `Agent`. Use `createAgent` of `myelin` to make one. */
export class Fabric implements Agent {
  readonly id: AgentId
  readonly name: string
  readonly types: MessageTypes
  readonly mailbox: Mailbox
  /** What the agent refuses while its process is short of memory. */
  readonly shedding: Shedding
  /** The peers that may get what is not addressed to them. */
  /** Set while the agent closes within a limit that the user has given. Features then wait for no transfer. */
  isCloseLimited = false
  readonly audience: Audience
  /** @internal */
  readonly targets: Targets
  /** @internal */
  readonly sendMail: SendMail
  /** @internal */
  readonly earlyArrivals: EarlyArrivals
  readonly #parts: FabricWorks
  readonly #messenger: Messenger
  readonly #closing = new AbortController()
  readonly closeSignal: AbortSignal = this.#closing.signal
  #closed: Promise<void> | undefined

  constructor(parts: FabricParts) {
    const { environment, name, types } = parts
    this.id = environment.keys.agent
    this.name = name
    this.types = types
    const works = assemble(parts, this.#closing.signal)
    this.#parts = works
    this.#messenger = new Messenger({ ...works, requestTimeoutMs: parts.requestTimeoutMs })
    this.sendMail = mailSender(works, parts.gateOfAbsent)
    this.earlyArrivals = new EarlyArrivals(this, works.clock)
    this.targets = works.targets
    this.mailbox = works.mailbox
    this.shedding = works.shedding
    this.audience = new Audience({ clock: works.clock, connections: works.connections })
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

  /** The types that have a handler, a reader or a handler of streams. */
  get handledTypes(): string[] {
    return this.#parts.dispatcher.types
  }

  /** Messages by their outcome. */
  get counts(): Readonly<DispatchCounts> {
    return this.#parts.dispatcher.counts
  }

  /** Acknowledged messages: how many are waiting for their peers, and how many have arrived. */
  get deliveryCounts(): DeliveryStats {
    const { messages, bytes } = this.#parts.deliverySender.pending
    return { ...this.#parts.deliveryReceiver.counts, pending: messages, pendingBytes: bytes }
  }

  /** Connections that are not sessions yet. */
  get handshakes(): HandshakeCounts {
    return this.#parts.reception.counts
  }

  /** @deprecated Use `handshakes`. */
  get doorway(): HandshakeCounts {
    return this.handshakes
  }

  /** Starts listening on an address. */
  async listen(address: string): Promise<void> {
    this.#requireOpen()
    if (this.#parts.datagrams.handles(address)) await this.#parts.datagrams.bind(address)
    else await this.#parts.reception.listen(address)
  }

  /**
   * Handles a message that another protocol has received, as if it had come in a session. It goes
   * to the handler of its type, or to `to` if it is about a resource.
   */
  receive(message: Deliverable, from: AgentId, gate: Gate, to?: AboutHandler): void {
    if (this.#closing.signal.aborted) message.release()
    else if (to === undefined) this.#parts.dispatcher.dispatch(message, from, gate)
    else this.#parts.dispatcher.dispatchTo(to.handler, message, { from, gate, about: to.about })
  }

  /** Does the same for a stream. */
  receiveStream(stream: SessionStream, from: AgentId, gate: Gate): void {
    this.#parts.dispatcher.dispatchStream(stream, from, gate)
  }

  get datagramAddresses(): readonly string[] {
    return this.#parts.datagrams.addresses
  }

  async datagrams(
    to: PeerTarget,
    options: { type?: string; signal?: AbortSignal } = {},
  ): Promise<DatagramChannel<never>> {
    checkOptions('udp.open', options, { type: is.text, signal: is.signal })
    const { type = 'data', signal } = options
    await this.targets.whenResolved(to, { signal })
    const channel = await this.targets.through(to, { signal }, (link) =>
      this.#parts.datagrams.open(link, type, signal),
    )
    // The codec of the type ensures that the payload fits.
    return channel as unknown as DatagramChannel<never>
  }

  handleDatagrams(type: string, handler: (channel: DatagramChannel<never>) => void): Disposable {
    return this.#parts.datagrams.handle(type, handler as (channel: DatagramChannel) => void)
  }

  async multicastGroup(options: GroupOptions): Promise<OwnedGroup<never>> {
    checkOptions('udp.createGroup', options, groupRules)
    this.#requireOpen()
    const group = await this.#parts.datagrams.createGroup(options)
    return group as unknown as OwnedGroup<never>
  }

  async joinMulticastGroup(
    owner: PeerTarget,
    name: string,
    options: { isListener?: boolean; signal?: AbortSignal } = {},
  ): Promise<MulticastGroup<never>> {
    checkOptions('udp.joinGroup', options, { isListener: is.flag, signal: is.signal })
    const { signal } = options
    await this.targets.whenResolved(owner, { signal })
    const group = await this.targets.through(owner, { signal }, (link) =>
      this.#parts.datagrams.joinGroup(link, name, options),
    )
    return group as unknown as MulticastGroup<never>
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

  /** Gives this agent the routes that the path `circuit` takes. */
  hideBy(routes: HiddenRoutes): void {
    this.#parts.circuitPath.routes = routes
  }

  /** Lets `defer` hold back what has no handler yet. @internal */
  deferBy(defer: Deferral | undefined): void {
    this.#parts.dispatcher.defer = defer
  }

  handle(type: string, handler: Handler<never>): Disposable {
    const handling = this.#parts.dispatcher.handle(type, handler as Handler<unknown>)
    this.mailbox.handlersChanged()
    return handling
  }

  handleStream(
    type: string,
    handler: (stream: SessionStream, from: AgentId) => unknown,
  ): Disposable {
    return this.#parts.dispatcher.handleStream(type, handler)
  }

  messages(type: string): AsyncIterableIterator<HandlerInput<never>> {
    const reader = this.#parts.dispatcher.read(type) as AsyncIterableIterator<HandlerInput<never>>
    this.mailbox.handlersChanged()
    return reader
  }

  send(to: PeerTarget, type: string, payload: unknown, options: MailSendOptions): Promise<Receipt>
  send(
    to: PeerTarget,
    type: string,
    payload: unknown,
    options?: SendOptions | MailSendOptions,
  ): Promise<void>
  send(
    to: PeerTarget,
    type: string,
    payload: unknown,
    options: SendOptions | MailSendOptions = {},
  ): Promise<unknown> {
    try {
      if (Object(options) === options && 'receipt' in options)
        return this.sendMail(to, type, payload, options)
      const plain = options as SendOptions
      if (plain.path !== 'mix') return this.#messenger.send(to, type, payload, plain)
      const { delivery, isRepeatable: _, ...mail } = plain
      checkSendOptions({ delivery })
      const receipt = delivery === 'at-least-once' ? 'read' : 'none'
      return this.sendMail(to, type, payload, { ...mail, receipt }).then(() => undefined)
    } catch (error) {
      return Promise.reject(error)
    }
  }

  explain(to: PeerTarget): PathExplanation {
    return this.mailbox.explain(this.targets.other(to))
  }

  inbox(options?: ReaderOptions): MailReader {
    return this.mailbox.reader(options)
  }

  sendMany(
    to: PeerTarget,
    type: string,
    payloads: readonly unknown[],
    options: DeliveryOptions & PathOptions = {},
  ): Promise<void> {
    return this.#messenger.sendMany(to, type, payloads, options)
  }

  request(
    to: PeerTarget,
    type: string,
    payload: unknown,
    options: MessageOptions & PathOptions & RequestOptions = {},
  ): Promise<Received<never>> {
    return this.#messenger.request(to, type, payload, options)
  }

  requestStream(
    to: PeerTarget,
    type: string,
    payload: unknown,
    options?: DeliveryOptions & PathOptions & RequestOptions,
  ): AsyncIterableIterator<Received<never>> {
    return this.#messenger.requestStream(to, type, payload, options) as AsyncIterableIterator<never>
  }

  stream(
    to: PeerTarget,
    type: string,
    options: PathOptions & Pick<DeliveryOptions, 'signal'> = {},
  ): Promise<SessionStream> {
    return this.#messenger.stream(to, type, options).then(withReasons)
  }

  async broadcast(
    type: string,
    payload: unknown,
    options: DeliveryOptions = {},
  ): Promise<BroadcastOutcome> {
    checkOptions('broadcast', options, deliveryRules)
    this.shedding.requireRoom(options.priority, () => false)
    return await this.audience.broadcast(type, encodePayload(this.types, type, payload), options)
  }

  /**
   * Sends one peer encoded bytes that are not addressed to it, such as a message to many that this
   * agent passes on. Rejects with `FABRIC_FORBIDDEN` if the peer may not be told.
   */
  async tell(to: AgentId, type: string, bytes: Uint8Array, options: TellOptions): Promise<void> {
    this.#messenger.requireMemory(to, options)
    await this.audience.tell(this.targets.other(to), type, bytes, options)
  }

  publish(topic: string, payload: unknown, options: PublishOptions = {}): Promise<PublishOutcome> {
    try {
      checkOptions('topics.publish', options, publishRules)
      this.#requireOpen()
      this.shedding.requireRoom(options.priority, () => false)
      const { type = 'data' } = options
      const message = { topic, type, payload: encodePayload(this.types, type, payload) }
      return Promise.resolve(this.#parts.publisher.publish(message, options))
    } catch (error) {
      return Promise.reject(error)
    }
  }

  subscribe(topic: string, handler: PublicationHandler<never>): Subscription
  subscribe(topic: string, options?: { readonly signal?: AbortSignal }): TopicReader<never>
  subscribe(
    topic: string,
    use: PublicationHandler<never> | { readonly signal?: AbortSignal } = {},
  ): Subscription | TopicReader<never> {
    this.#requireOpen()
    if (typeof use === 'function')
      return this.#parts.subscriptions.subscribe(topic, use as PublicationHandler<unknown>)
    checkOptions('topics.subscribe', use, { signal: is.signal })
    return this.#parts.subscriptions.read(topic, use.signal) as TopicReader<never>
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
   * Resolves when both sides of a new session can call and publish, or when `signal` or the end of
   * the session stops the wait.
   * @internal
   */
  async whenReady(peer: AgentId, signal: AbortSignal | undefined): Promise<void> {
    const { connections, publisher, clock } = this.#parts
    const link = connections.links.get(peer)
    const exchange = link && publisher.lists.pending(link)
    if (exchange === undefined) return
    const wait = withDeadline(exchange, { clock, signal, what: 'the peer' })
    await this.earlyArrivals.during(wait.catch(() => {}))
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

  /** Whether the agent opens a session with this peer whenever there is none. */
  isKept(agent: AgentId): boolean {
    return this.#parts.connections.keeper.isKept(agent)
  }

  isConnected(agent: AgentId): boolean {
    return this.#parts.connections.links.any(agent) !== undefined
  }

  peers(): PeerInfo[] {
    return [...this.sessions().values()].map((session) => infoOf({ session }))
  }

  /** One session with each connected peer, for code that checks all of them regularly. */
  sessions(): ReadonlyMap<AgentId, Session> {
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
  async flush(to: PeerTarget, options: DeliveryOptions = {}): Promise<void> {
    checkOptions('sessions.flush', options, deliveryRules)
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

  close(options: CloseOptions = {}): Promise<void> {
    this.#closed ??= this.#shutDown(options)
    return this.#closed
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** Aborts the `signal` of every handler. `close` does so too, but other parts may close before. */
  abortHandlers(): void {
    this.#parts.dispatcher.abort(new FabricError('FABRIC_CLOSED', 'the agent is closing'))
  }

  async #shutDown(options: CloseOptions): Promise<void> {
    const reason = new FabricError('FABRIC_CLOSED', 'the agent is closed; create another', {
      kind: 'usage',
    })
    this.abortHandlers()
    this.#closing.abort(reason)
    await shutDown(this.#parts, reason, options)
  }

  #requireOpen(): void {
    this.#closing.signal.throwIfAborted()
  }
}
