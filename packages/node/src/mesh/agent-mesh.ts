// An agent in a mesh: membership and gossip over its sessions. It keeps sessions with its
// neighbours and with the members that it talks to, not with all members. A session starts with the
// first message, and the pool closes it when it is no longer needed.

import { type Clock, choreClock, ok, type Random, RecentMap } from '@myelin/base'
import type { PublicationHandler } from '@myelin/fabric'
import {
  type BroadcastOutcome,
  type Handler,
  type PeerTarget,
  parseRelayAddress,
  type Received,
  type ServedTopic,
} from '@myelin/fabric'
import { allows } from '@myelin/guard'
import type { AgentId, PeerRecord, TrustChange } from '@myelin/identity'
import {
  encodeOffer,
  type Member,
  Membership,
  type MembershipEvent,
  offerOf,
  type RelayOffer,
  signView,
  tagOf,
  topicId,
} from '@myelin/mesh'
import { darkTransportName } from '@myelin/transport/hidden-address'
import type { Configuration } from '../configuration/config-settings.ts'
import { explicitValue } from '../configuration/defaults.ts'
import type { AgentCore } from '../core.ts'
import type { Home } from '../home/home.ts'
import { type AgentTopology, keepTopology, ownPosition } from './agent-topology.ts'
import { Anycast, type AnycastOptions } from './anycast.ts'
import { LossySender } from './lossy-sender.ts'
import type { MeshSubscribeOptions } from './mesh-gossip.ts'
import { MeshGossip } from './mesh-gossip.ts'
import { readMesh } from './mesh-metrics.ts'
import { MeshPapers } from './mesh-papers.ts'
import { MeshRecords } from './mesh-records.ts'
import { multicast } from './multicast.ts'
import { prefixAddresses } from './prefix-addresses.ts'
import { Silence } from './silence.ts'

export interface AgentMeshParts {
  readonly agent: AgentCore
  readonly configuration: Configuration
  readonly home: Home
  /** What the features of the agent do for other members. */
  readonly offers: Partial<Omit<RelayOffer, 'run'>>
  readonly clock: Clock
  readonly random: Random
}

const typeName = 'mesh-members'
/**
 * Limits for messages that wait for the session with one member, and with all. Further ones are
 * dropped, which membership tolerates.
 */
const waiting = { messagesMax: 16, bytesMax: 4 * 1024 * 1024 } as const
const evictedMax = 1024

/** The members of the mesh, and the messages between them (docs/concepts/mesh.md). */
export class AgentMesh implements AsyncDisposable {
  /** What this agent does to hide others, as it announces it. */
  readonly offer: RelayOffer
  readonly #parts: AgentMeshParts
  readonly #listeners = new Set<(event: MembershipEvent) => void>()
  /** Members that this agent no longer trusts. News about them is ignored. */
  readonly #evicted = new RecentMap<AgentId, true>(evictedMax)
  readonly #silence: Silence
  readonly #membership: Membership
  readonly #gossip: MeshGossip
  readonly #anycast: Anycast
  readonly #records: MeshRecords
  readonly #papers: MeshPapers
  readonly #open = new AsyncDisposableStack()
  /** Which members keep sessions with each other, and how the others are reached. */
  readonly topology: AgentTopology

  constructor(parts: AgentMeshParts) {
    const { agent, configuration, home, clock, random } = parts
    this.#parts = parts
    this.offer = offerOf(parts.offers, clock.wallMs())
    this.#silence = new Silence(clock)
    const { probeMs, ...gossipOptions } = configuration.mesh
    agent.fabric.types.register<Uint8Array>({
      name: typeName,
      encode: (bytes) => bytes,
      decode: ok,
    })
    const sender = new LossySender(agent.fabric, { type: typeName, priority: 'high', ...waiting })
    const canCall = (id: AgentId) => this.#canCall(id)
    const membership = new Membership({
      agent: agent.fabric.id,
      signer: home.keys,
      clock: choreClock(clock),
      random,
      options: { probeMs },
      send: (to, message) => {
        if (this.#silence.allows(to)) sender.send(to, message)
      },
      tell: (event) => this.#tell(event),
      describe: () => this.#describe(),
      admits: ({ agent: id }) => this.#evicted.peek(id) === undefined,
      canCall: (presence) => canCall(presence.agent),
      progress: (id) =>
        agent.fabric.sessionsWith(id)[0]?.outageMs ? agent.fabric.transferredBytes(id) : 0,
    })
    this.#membership = membership
    const common = { agent, home, clock, random, membership, canCall }
    const isSilent = (id: AgentId) => this.#silence.isSilent(id)
    this.#records = new MeshRecords(common)
    const papers = new MeshPapers({ ...common, records: this.#records })
    this.#papers = papers
    this.#gossip = new MeshGossip({ ...common, papers, isSilent, options: gossipOptions })
    const subscribers = (topic: string) => this.callable(topic)
    const timeoutMs = explicitValue(configuration.request, 'timeoutMs')
    this.#anycast = new Anycast({ fabric: agent.fabric, clock, random, timeoutMs, subscribers })
    this.#open.defer(() => membership.close())
    for (const part of [this.#records, papers, this.#gossip]) this.#open.use(part)
    this.#open.use(agent.fabric.handle(typeName, (message) => this.#take(message)))
    this.#open.use(this.#watchPeers())
    this.#open.use(home.trust.watch((id, _before, change) => this.#trustChanged(id, change)))
    readMesh(agent.metrics, { members: () => this.members(), counts: this.#gossip.counts })
    membership.start()
    this.topology = this.#open.use(
      keepTopology({ agent, mesh: this, configuration, clock, canCall }),
    )
    agent.fabric.findOtherwise(prefixAddresses({ mesh: this, topology: this.topology, canCall }))
    for (const { agent: id, transport } of agent.fabric.peers())
      if (transport !== darkTransportName) this.#connected(id)
    // A member that connects to us may not know our current address yet, so we also connect to those that we knew.
    for (const { agent: id } of agent.memory.list()) if (canCall(id)) membership.join(id)
  }

  /** All known members except this agent. Members that have failed or left are listed for a day. */
  members(): Member[] {
    return this.#membership.members()
  }

  member(agent: AgentId): Member | undefined {
    return this.#membership.member(agent)
  }

  /** The living members that this agent may call, or those of them that subscribe to a topic. */
  callable(topic?: string): Member[] {
    return this.#gossip.callable(topic)
  }

  /** Whether a member has announced the topic. */
  subscribes(agent: AgentId, topic: string): boolean {
    return this.member(agent)?.topics.includes(tagOf(topicId(topic))) === true
  }

  /**
   * Returns the newest record of a member, signed by it, even if the member is away. Undefined if
   * no member has one.
   */
  record(agent: AgentId): Promise<PeerRecord | undefined> {
    return this.#records.get(agent)
  }

  /** True if members have something new that supports an agent: its record with a mesh pass, or its certificate. */
  introduce(agent: AgentId): Promise<boolean> {
    return this.#papers.fetch(agent)
  }

  /** Does the same for every member. It is static, because programs do not need it. */
  static introduceAll(mesh: AgentMesh): Promise<void> {
    return mesh.#papers.fetchAll()
  }

  /** The members with which this agent keeps sessions. Their number grows with the logarithm of the mesh. */
  neighbours(): AgentId[] {
    return this.#membership.neighbours()
  }

  /** Reports each change, until disposed. */
  watch(listener: (event: MembershipEvent) => void): Disposable {
    this.#listeners.add(listener)
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) }
  }

  /**
   * Joins the mesh through agents that were found, given as ids, names or multiaddrs that end in
   * `/p2p/<agent id>`. They need not be available yet. Throws `FABRIC_PEER_UNKNOWN` for an invalid
   * one.
   */
  join(found: readonly PeerTarget[]): void {
    for (const target of found) this.#membership.join(this.#parts.agent.fabric.resolve(target))
  }

  /** Returns the known members and their states, signed by this agent. `openView` of `myelin/mesh` reads it. */
  async view(): Promise<Uint8Array> {
    const { agent, home, clock } = this.#parts
    const { incarnation } = this.#membership
    const members = [
      { agent: agent.fabric.id, incarnation, state: 'alive' } as const,
      ...this.members(),
    ]
    return await signView(home.keys, { members, takenMs: clock.wallMs() })
  }

  /** Call this when something that this agent announces has changed, such as its addresses. */
  announce(): void {
    this.#membership.announce()
  }

  /**
   * Sends a message to the handlers of its type at all members. Resolves with the number of direct
   * recipients, which forward it.
   */
  broadcast(type: string, payload: unknown): Promise<number> {
    return this.#gossip.broadcast(type, payload)
  }

  /** Sends a message to these agents, each in its own session. Resolves when each has it or cannot receive it. */
  multicast(to: readonly PeerTarget[], type: string, payload: unknown): Promise<BroadcastOutcome> {
    return multicast(this.#parts.agent.fabric, to, type, payload)
  }

  /** Sends a message to the subscribers of a topic. */
  publish(topic: string, payload: unknown, type?: string): Promise<number> {
    return this.#gossip.publish(topic, payload, type)
  }

  /** Subscribes to a topic, until disposed. */
  subscribe(
    topic: string,
    handler: PublicationHandler<never>,
    options?: MeshSubscribeOptions,
  ): Disposable {
    return this.#gossip.subscribe(topic, handler, options)
  }

  /**
   * Sends a request to one subscriber of a topic, and to another if that one cannot take it. Throws
   * `FABRIC_NO_SUBSCRIBER` if none can be reached.
   *
   * @see docs/guides/anycast.md
   */
  anycast(
    topic: string,
    type: string,
    payload: unknown,
    options: AnycastOptions = {},
  ): Promise<Received> {
    return this.#anycast.call(topic, type, payload, options)
  }

  /** The same for a streamed answer, as with `requestStream`. After its first value, no other subscriber is asked. */
  anycastStream(
    topic: string,
    type: string,
    payload: unknown,
    options: AnycastOptions = {},
  ): AsyncIterableIterator<Received> {
    return this.#anycast.stream(topic, type, payload, options)
  }

  /** Handles a type, and joins the pool that `anycast` calls under the topic, until disposed. */
  serve<Payload = unknown>(topic: string, type: string, handler: Handler<Payload>): Disposable {
    using serving = new DisposableStack()
    serving.use(this.#parts.agent.fabric.handle(type, handler))
    serving.use(this.#gossip.subscribe(topic, () => {}, { serves: type }))
    return serving.move()
  }

  /** The topics of this agent for the list of services, each with the type that it serves if that is known. */
  get served(): readonly ServedTopic[] {
    return this.#gossip.served
  }

  /** Announces that this agent leaves. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#membership.leave()
    await this.#open.disposeAsync()
  }

  #take({ payload, from }: Received<Uint8Array>): void {
    this.#silence.heard(from)
    const taken = this.#membership.receive(from, payload)
    if (taken.ok || taken.fault === 'peer_muted') return
    const [kind, severity, detail] = ['membership-invalid', 'warning', taken.fault] as const
    this.#parts.agent.securityLog.record({ kind, severity, agent: from, detail })
  }

  #tell(event: MembershipEvent): void {
    const { kind, member } = event
    const { agent: id, addresses } = member
    if (kind === 'joined' || kind === 'updated') {
      this.#parts.agent.fabric.learn({ agent: id, addresses, heardFrom: id })
      this.#gossip.met(member)
    } else if (kind !== 'suspected') {
      this.#gossip.gone(id)
      this.#anycast.gone(id, kind === 'failed')
    }
    for (const listener of this.#listeners) listener(event)
  }

  #describe() {
    const { name, addresses, sequence } = this.#parts.agent.record()
    const callable = addresses.filter((address) => parseRelayAddress(address) === undefined)
    const position = ownPosition(this.#parts.configuration)
    const topics = [...this.#gossip.topics, encodeOffer(this.offer)]
    const said = { name, addresses: callable, recordSequence: sequence, topics, position }
    return { ...said, readsBatches: true }
  }

  /** An agent that does not know us would refuse us and count the attempt as suspicious. */
  #canCall(id: AgentId): boolean {
    const { home, configuration } = this.#parts
    const { certificates, mesh } = configuration
    // An agent that we do not know may have a certificate or a pass.
    const mayProveItself = certificates.admission !== 'ignore' || mesh.admission === 'accept'
    return home.trust.get(id) === undefined ? mayProveItself : this.#mayBeTold(id)
  }

  /** Our own rules may keep a peer out of the mesh, because a relay, for example, need not be a member. */
  #mayBeTold(id: AgentId): boolean {
    const { agent } = this.#parts
    const roles = agent.access.judge.storedRoles(id)
    return (
      roles === undefined || allows(agent.access.guard.rules.policy, roles, 'receives', typeName)
    )
  }

  #watchPeers(): Disposable {
    const { agent } = this.#parts
    return agent.fabric.watchPeers((event) => {
      if (event.kind === 'connected') {
        // A dark domain is no member, and the members must not learn of it.
        if (event.peer.transport !== darkTransportName) this.#connected(event.peer.agent)
      } else if (event.kind === 'disconnected' && !agent.fabric.isConnected(event.agent))
        this.#membership.disconnected(event.agent)
    })
  }

  /** Every peer with a session may be a member too. One that is not ignores the message. */
  #connected(id: AgentId): void {
    if (!this.#mayBeTold(id)) return
    // It has a session, so whatever kept it out has ended.
    this.#evicted.delete(id)
    this.#silence.met(id)
    this.#membership.connected(id)
    if (this.#membership.member(id) === undefined) this.#membership.greet(id)
  }

  #trustChanged(id: AgentId, change: TrustChange): void {
    if (change !== 'added') {
      this.#evicted.take(id, () => true)
      this.#membership.evict(id)
    } else if (this.#evicted.peek(id) !== undefined) this.#readmit(id)
  }

  /** The other members have no news of it, so we ask the agent itself. */
  #readmit(id: AgentId): void {
    this.#evicted.delete(id)
    if (this.#canCall(id)) this.#membership.join(id)
  }
}
