// Implements the `Agent` interface by the parts that fabric-parts.ts assembles. Messages leave
// through `Messenger` or `mailSender` and arrive through `Dispatcher`. The members for peers and
// sessions are in fabric-peers.ts.

import { withDeadline } from '@myelin/base'
import { is } from '@myelin/base/options'
import {
  type CloseOptions,
  checkOptions,
  type Drain,
  FabricError,
  type PeerTarget,
  type SideSessions,
} from '@myelin/connections'
import type { Gate } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { Mailbox, MailReader, PathExplanation, ReaderOptions, Receipt } from '@myelin/mail'
import type { RequestOptions, SessionStream } from '@myelin/session'
import type { Agent } from './agent.ts'
import {
  broadcastRules,
  checkSendOptions,
  groupRules,
  publishRules,
  subscribeRules,
  topicReaderRules,
} from './call-options.ts'
import type {
  DatagramChannel,
  GroupOptions,
  MulticastGroup,
  OpenDatagrams,
  OwnedGroup,
} from './datagrams/ports.ts'
import { assemble, type FabricParts, type FabricWorks, shutDown } from './fabric-parts.ts'
import { FabricPeers } from './fabric-peers.ts'
import { mailSender, requireRecipient, type SendMail } from './mail-sender.ts'
import type {
  AgentMail,
  AgentStats,
  AgentTopics,
  AgentUdp,
  DeliveryStats,
} from './member-groups.ts'
import { Audience, type BroadcastOutcome, type TellOptions } from './messages/audience.ts'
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
import { encodePayload } from './messages/posting.ts'
import type { Shedding } from './messages/shedding.ts'
import { withReasons } from './messages/stream-refusal.ts'
import { mayTrace } from './messages/trace-rule.ts'
import type { Messaging } from './messaging.ts'
import { Messenger } from './messenger.ts'
import type {
  PublicationHandler,
  PublishOptions,
  PublishOutcome,
  Retain,
  SubscribeOptions,
  Subscription,
  TopicMemory,
  TopicReader,
  TopicReaderOptions,
} from './topics/ports.ts'
import { publishRetained } from './topics/retained-publication.ts'

/** A handler for messages about one resource. */
export interface AboutHandler {
  readonly handler: Handler<unknown>
  /** The name of the resource in permission rules. */
  readonly about: string
}

/** The implementation of `Agent`. Use `createAgent` of `myelin` to make one. */
export class Fabric extends FabricPeers implements Agent {
  readonly name: string
  readonly mail: AgentMail
  readonly topics: AgentTopics
  readonly udp: AgentUdp
  readonly mailbox: Mailbox
  /** What the agent refuses while its process is short of memory. */
  readonly shedding: Shedding
  /** Set while the agent closes within a limit that the user has given. Features then wait for no transfer. */
  isCloseLimited = false
  /** The first phase of `close`, which whatever else the agent has must follow. @internal */
  readonly drain: Drain
  /** The peers that may get what is not addressed to them. */
  readonly audience: Audience
  /** Set while the agent retains topics. Returns undefined for any other topic. @internal */
  retentionOf: ((topic: string, type: string) => Retain | undefined) | undefined
  /** @internal */
  readonly sendMail: SendMail
  /** @internal */
  readonly earlyArrivals: EarlyArrivals
  /** The kinds of side sessions that the agent accepts, and the transport that dials them. @internal */
  readonly sides: Pick<FabricParts, 'transport'> & { readonly accepted: Set<SideSessions> }
  /** What `LocalPrograms` builds on. @internal */
  readonly internals: { readonly parts: FabricParts; readonly works: FabricWorks }
  readonly #parts: FabricWorks
  readonly #messenger: Messenger
  readonly #closing: AbortController
  readonly closeSignal: AbortSignal
  #closed: Promise<void> | undefined

  constructor(parts: FabricParts) {
    const closing = new AbortController()
    const works = assemble(parts, closing.signal)
    super(parts.environment.keys.agent, works)
    this.name = parts.name
    this.#closing = closing
    this.closeSignal = closing.signal
    this.#parts = works
    this.drain = works.drain
    this.internals = { parts, works }
    this.#messenger = new Messenger({ ...works, requestTimeoutMs: parts.requestTimeoutMs })
    this.sendMail = mailSender(works, parts.gateOfAbsent)
    this.earlyArrivals = new EarlyArrivals(this, works.clock)
    this.sides = { accepted: works.reception.sides, transport: works.hiding.guard(parts.transport) }
    this.mailbox = works.mailbox
    this.shedding = works.shedding
    this.audience = new Audience({ clock: works.clock, connections: works.connections })
    this.mail = {
      send: this.sendMail as AgentMail['send'],
      inbox: (options) => this.inbox(options),
      explain: (to) => this.explain(to),
      box: works.mailbox,
    }
    this.topics = { publish: this.publish.bind(this), subscribe: this.subscribe.bind(this) }
    this.udp = {
      get addresses() {
        return works.datagrams.endpoint?.addresses ?? []
      },
      open: this.datagrams.bind(this),
      handle: this.handleDatagrams.bind(this),
      createGroup: this.multicastGroup.bind(this),
      joinGroup: this.joinMulticastGroup.bind(this),
    }
  }

  /** The innermost layer of a program's members: functions that need no `this`. @internal */
  messaging(): Pick<Agent, keyof Messaging | 'stream'> {
    return {
      send: this.send.bind(this) as Agent['send'],
      sendMany: this.sendMany.bind(this),
      request: this.request.bind(this),
      requestStream: this.requestStream.bind(this),
      stream: this.stream.bind(this),
      broadcast: this.broadcast.bind(this),
      handle: this.handle.bind(this),
      handleStream: this.handleStream.bind(this),
      messages: this.messages.bind(this),
      mail: this.mail,
      topics: this.topics,
    }
  }

  stats(): AgentStats {
    return {
      messages: this.counts,
      deliveries: this.deliveryCounts,
      traffic: this.traffic(),
      sessions: this.poolStats(),
    }
  }

  /** The types that have a handler, a reader or a handler of streams. */
  get handledTypes(): string[] {
    return this.#parts.dispatcher.types
  }

  /** Messages by their outcome. */
  get counts(): Readonly<DispatchCounts> {
    return this.#parts.dispatcher.counts
  }

  /** The gaps that subscriptions have had, by reason. */
  get gapCounts(): Readonly<Record<string, number>> {
    return this.#parts.gaps.counts
  }

  /** Acknowledged messages: how many are waiting for their peers, and how many have arrived. */
  get deliveryCounts(): DeliveryStats {
    const { messages, bytes } = this.#parts.deliverySender.pending
    return { ...this.#parts.deliveryReceiver.counts, pending: messages, pendingBytes: bytes }
  }

  /** Starts listening on an address. */
  async listen(address: string): Promise<void> {
    this.#requireOpen()
    const { datagrams, reception } = this.#parts
    if (datagrams.handles(address)) await (await datagrams.load()).bind(address)
    else await reception.listen(address)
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

  /** Gives the fabric the code of datagrams, before it listens. */
  useDatagrams(open: OpenDatagrams): void {
    this.#parts.datagrams.open = open
  }

  get datagramAddresses(): readonly string[] {
    return this.udp.addresses
  }

  async datagrams(
    to: PeerTarget,
    options: { type?: string; signal?: AbortSignal } = {},
  ): Promise<DatagramChannel<never>> {
    checkOptions('udp.open', options, { type: is.text, signal: is.signal })
    const { type = 'data', signal } = options
    const endpoint = await this.#parts.datagrams.load()
    await this.targets.whenResolved(to, { signal })
    const channel = await this.targets.through(to, { signal }, (link) =>
      endpoint.open(link, type, signal),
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
    const group = await (await this.#parts.datagrams.load()).createGroup(options)
    return group as unknown as OwnedGroup<never>
  }

  async joinMulticastGroup(
    owner: PeerTarget,
    name: string,
    options: { isListener?: boolean; signal?: AbortSignal } = {},
  ): Promise<MulticastGroup<never>> {
    checkOptions('udp.joinGroup', options, { isListener: is.flag, signal: is.signal })
    const { signal } = options
    const endpoint = await this.#parts.datagrams.load()
    await this.targets.whenResolved(owner, { signal })
    const group = await this.targets.through(owner, { signal }, (link) =>
      endpoint.joinGroup(link, name, options),
    )
    return group as unknown as MulticastGroup<never>
  }

  /** Whether a payload for the peer may contain a trace context, as those of jobs and letters do. @internal */
  mayTrace(peer: AgentId): boolean {
    return mayTrace(this.#parts, peer)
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

  /**
   * Throws what mail of this type to the agent would throw for its roles or capabilities. A feature
   * calls this before it stores something that depends on such messages.
   */
  requireAllowed(to: AgentId, type: string): void {
    requireRecipient(this.#parts, this.internals.parts.gateOfAbsent, to, type)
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
    options: Omit<DeliveryOptions, 'trace'> = {},
  ): Promise<BroadcastOutcome> {
    checkOptions('broadcast', options, broadcastRules)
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
      const { clock, publisher } = this.#parts
      const retain = this.retentionOf?.(topic, type)
      if (retain !== undefined)
        return publishRetained(
          { clock, publisher, retain, closing: this.closeSignal },
          message,
          options,
        )
      return Promise.resolve(publisher.publish(message, options))
    } catch (error) {
      return Promise.reject(error)
    }
  }

  /** Takes over what an earlier run knew of its peers' topics, and stores the changes there. @internal */
  rememberTopicsIn(memory: TopicMemory): void {
    this.#parts.publisher.expected.restore(memory)
    this.#parts.subscriptions.detector.restore(memory)
  }

  subscribe(
    topic: string,
    handler: PublicationHandler<never>,
    options?: SubscribeOptions,
  ): Subscription
  subscribe(topic: string, options?: TopicReaderOptions): TopicReader<never>
  subscribe(
    topic: string,
    use: PublicationHandler<never> | TopicReaderOptions = {},
    options: SubscribeOptions = {},
  ): Subscription | TopicReader<never> {
    this.#requireOpen()
    checkOptions('topics.subscribe', options, subscribeRules)
    if (typeof use === 'function')
      return this.#parts.subscriptions.subscribe(topic, use as PublicationHandler<unknown>, options)
    checkOptions('topics.subscribe', use, topicReaderRules)
    return this.#parts.subscriptions.read(topic, use) as TopicReader<never>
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

  close(options: CloseOptions = {}): Promise<void> {
    this.#closed ??= this.#shutDown(options)
    return this.#closed
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #shutDown(options: CloseOptions): Promise<void> {
    const reason = new FabricError('FABRIC_CLOSED', 'the agent is closed; create another', {
      kind: 'usage',
    })
    void this.drain.run(options.drainMs)
    this.#closing.abort(reason)
    await shutDown(this.#parts, reason, options)
  }

  #requireOpen(): void {
    this.#closing.signal.throwIfAborted()
  }
}
