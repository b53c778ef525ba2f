// An agent in a mesh: membership and gossip over its sessions. It keeps sessions with its
// neighbours and with the members that it talks to, not with all members. A session starts with the
// first message, and the pool closes it when it is no longer needed.

import { type Clock, choreClock, type Logger, type Random } from '@myelin/base'
import type { CoreConfiguration } from '@myelin/config'
import { explicitValue } from '@myelin/config'
import type { PublicationHandler, TopicMemory } from '@myelin/fabric'
import {
  type BroadcastOutcome,
  type Handler,
  isCallable,
  type PeerTarget,
  type Received,
  type ServedTopic,
} from '@myelin/fabric'
import type {
  AgentMesh,
  AgentTopology,
  AnycastOptions,
  FeatureHome,
  MeshFindOptions,
  MeshSubscribeOptions,
  RunningMesh,
} from '@myelin/feature'
import type { AgentId, PeerRecord } from '@myelin/identity'
import {
  encodeOffer,
  everybodyTag,
  type Member,
  Membership,
  type MembershipEvent,
  type MembershipParts,
  nearestFirst,
  offerOf,
  type RelayOffer,
  signView,
  tagOf,
  topicId,
} from '@myelin/overlay'
import { isLiving } from '@myelin/overlay/basics'
import { keepTopology, ownPosition } from './agent-topology.ts'
import { Anycast } from './anycast.ts'
import { boundedTopology } from './bounded/bounded-topology.ts'
import { BoundedView } from './bounded/bounded-view.ts'
import { type AnyMembership, MemberLink } from './member-link.ts'
import { searchOf } from './member-search.ts'
import { MeshGossip } from './mesh-gossip.ts'
import type { MeshHost } from './mesh-host.ts'
import { readMesh } from './mesh-metrics.ts'
import { MeshPapers } from './mesh-papers.ts'
import { MeshRecords } from './mesh-records.ts'
import { multicast } from './multicast.ts'
import { PaperSources } from './paper-sources.ts'
import { prefixAddresses } from './prefix-addresses.ts'
import { boundedTopicMembers, fullTopicMembers, type TopicMembers } from './topic-members.ts'

export interface MeshParts {
  readonly agent: MeshHost
  readonly configuration: CoreConfiguration
  readonly home: FeatureHome
  /** What the agent knows of its peers' topics. */
  readonly topicMemory: TopicMemory
  /** What the features of the agent do for other members. */
  readonly offers: Partial<Omit<RelayOffer, 'run'>>
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

export class Mesh implements RunningMesh, AsyncDisposable {
  readonly offer: RelayOffer
  readonly #parts: MeshParts
  readonly #listeners = new Set<(event: MembershipEvent) => void>()
  readonly #membership: AnyMembership
  readonly #topics: TopicMembers
  readonly #gossip: MeshGossip
  readonly #anycast: Anycast
  readonly #records: MeshRecords
  readonly #papers: MeshPapers
  readonly #open = new AsyncDisposableStack()
  readonly topology: AgentTopology
  readonly bounded: BoundedView | undefined
  #hasLeft = false

  constructor(parts: MeshParts) {
    const { agent, configuration, home, clock, random } = parts
    this.#parts = parts
    this.offer = offerOf(parts.offers, clock.wallMs())
    const { probeMs, ...gossipOptions } = configuration.mesh
    const link = new MemberLink({
      ...parts,
      membership: () => this.#membership,
      unreachable: (id) => this.bounded?.membership.unreachable(id),
    })
    const canCall = (id: AgentId) => link.canCall(id)
    const membershipParts: MembershipParts = {
      ...link.ports,
      agent: agent.fabric.id,
      signer: home.keys,
      clock: choreClock(clock),
      random,
      options: { probeMs },
      tell: (event) => {
        this.#tell(event)
        if (event.kind === 'failed') link.recall.add(event.member.agent)
      },
      describe: () => this.#describe(),
    }
    const bounded =
      configuration.mesh.view === 'bounded' ? this.#openBounded(membershipParts) : undefined
    this.bounded = bounded
    if (bounded === undefined) {
      const full = new Membership(membershipParts)
      this.#membership = full
      this.#topics = fullTopicMembers(full, canCall, random)
    } else {
      this.#membership = bounded.membership
      this.#topics = boundedTopicMembers(agent.fabric.id, bounded)
    }
    const [membership, members] = [this.#membership, this.#topics]
    const sources = new PaperSources({ membership, canCall, clock, isBounded: this.isBounded })
    const common = { agent, home, clock, random, membership, canCall, sources }
    const isSilent = (id: AgentId) => link.silence.isSilent(id)
    this.#records = new MeshRecords({ ...common, fetching: (id) => papers.fetching(id) })
    const papers: MeshPapers = new MeshPapers({ ...common, records: this.#records })
    this.#papers = papers
    this.#gossip = new MeshGossip({
      ...common,
      topicMemory: parts.topicMemory,
      members,
      papers,
      isSilent,
      options: gossipOptions,
    })
    const timeoutMs = explicitValue(configuration.request, 'timeoutMs')
    this.#anycast = new Anycast({ fabric: agent.fabric, clock, random, timeoutMs, members })
    this.#open.defer(() => membership.close())
    for (const part of [this.#records, papers, this.#gossip, link]) this.#open.use(part)
    link.listen()
    readMesh(agent.metrics, { members: () => this.members(), counts: this.#gossip.counts })
    membership.start()
    this.topology = this.#open.use(
      bounded === undefined
        ? keepTopology({ agent, mesh: this, configuration, clock, canCall })
        : boundedTopology(agent, this, bounded.membership),
    )
    const { topology } = this
    const below = bounded && ((prefix: string) => nearestFirst(bounded.names.below(prefix), random))
    agent.fabric.findOtherwise(prefixAddresses({ mesh: this, topology, canCall, below }))
    link.enter()
  }

  get isBounded(): boolean {
    return this.bounded !== undefined
  }

  members(): Member[] {
    return this.#membership.members()
  }

  member(agent: AgentId): Member | undefined {
    return this.#membership.member(agent)
  }

  callable(topic?: string): Member[] {
    const tag = topic === undefined ? everybodyTag : tagOf(topicId(topic))
    void this.#topics.prepare(tag)
    return this.#topics.reachable(tag)
  }

  async find(options: MeshFindOptions): Promise<Member[]> {
    const { key, matches } = searchOf(options)
    const found = (await this.bounded?.living(key, options.signal)) ?? this.members()
    return found.filter((member) => isLiving(member) && matches(member))
  }

  subscribes(agent: AgentId, topic: string): boolean {
    return this.#topics.subscribes(agent, tagOf(topicId(topic)))
  }

  record(agent: AgentId): Promise<PeerRecord | undefined> {
    return this.#records.get(agent)
  }

  introduce(agent: AgentId): Promise<boolean> {
    return this.#papers.fetch(agent)
  }

  introduceAll(): Promise<void> {
    return this.#papers.fetchAll()
  }

  neighbours(): AgentId[] {
    return this.#membership.neighbours()
  }

  watch(listener: (event: MembershipEvent) => void): Disposable {
    this.#listeners.add(listener)
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) }
  }

  join(found: readonly PeerTarget[]): void {
    // Discovery closes after the mesh, and may find an agent meanwhile.
    if (this.#hasLeft) return
    for (const target of found) this.#membership.join(this.#parts.agent.fabric.resolve(target))
  }

  async view(): Promise<Uint8Array> {
    const { agent, home, clock } = this.#parts
    const { incarnation } = this.#membership
    const members = [
      { agent: agent.fabric.id, incarnation, state: 'alive' } as const,
      ...this.members(),
    ]
    return await signView(home.keys, { members, takenMs: clock.wallMs() })
  }

  announce(): void {
    this.#membership.announce()
  }

  broadcast(type: string, payload: unknown): Promise<number> {
    return this.#gossip.broadcast(type, payload)
  }

  multicast(to: readonly PeerTarget[], type: string, payload: unknown): Promise<BroadcastOutcome> {
    return multicast(this.#parts.agent.fabric, to, type, payload, this.isBounded)
  }

  publish(topic: string, payload: unknown, type?: string): Promise<number> {
    return this.#gossip.publish(topic, payload, type)
  }

  subscribe(
    topic: string,
    handler: PublicationHandler<never>,
    options?: MeshSubscribeOptions,
  ): Disposable {
    return this.#gossip.subscribe(topic, handler, options)
  }

  anycast(
    topic: string,
    type: string,
    payload: unknown,
    options: AnycastOptions = {},
  ): Promise<Received> {
    return this.#anycast.call(topic, type, payload, options)
  }

  anycastStream(
    topic: string,
    type: string,
    payload: unknown,
    options: AnycastOptions = {},
  ): AsyncIterableIterator<Received> {
    return this.#anycast.stream(topic, type, payload, options)
  }

  serve<Payload = unknown>(topic: string, type: string, handler: Handler<Payload>): Disposable {
    using serving = new DisposableStack()
    serving.use(this.#parts.agent.fabric.handle(type, handler))
    serving.use(this.#gossip.subscribe(topic, () => {}, { serves: type }))
    return serving.move()
  }

  get served(): readonly ServedTopic[] {
    return this.#gossip.served
  }

  toMembers(): AgentMesh {
    const { offer, topology, isBounded } = this
    return {
      offer,
      topology,
      isBounded,
      members: this.members.bind(this),
      member: this.member.bind(this),
      callable: this.callable.bind(this),
      find: this.find.bind(this),
      subscribes: this.subscribes.bind(this),
      record: this.record.bind(this),
      introduce: this.introduce.bind(this),
      neighbours: this.neighbours.bind(this),
      watch: this.watch.bind(this),
      join: this.join.bind(this),
      view: this.view.bind(this),
      announce: this.announce.bind(this),
      broadcast: this.broadcast.bind(this),
      multicast: this.multicast.bind(this),
      publish: this.publish.bind(this),
      subscribe: this.subscribe.bind(this),
      anycast: this.anycast.bind(this),
      anycastStream: this.anycastStream.bind(this),
      serve: this.serve.bind(this),
    }
  }

  /** Announces that this agent leaves. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#hasLeft = true
    await this.#membership.leave()
    await this.#open.disposeAsync()
  }

  #openBounded(membership: MembershipParts): BoundedView {
    const view = new BoundedView({
      ...this.#parts,
      membership,
      topicPeers: () => this.#gossip.topicPeers,
      ended: (id) => this.#gossip.gone(id),
      searched: () => this.#gossip.wake(),
    })
    return this.#open.use(view)
  }

  #tell(event: MembershipEvent): void {
    const { kind, member } = event
    const { agent: id, addresses } = member
    if (kind === 'joined' || kind === 'updated') {
      this.#parts.agent.fabric.learn({ agent: id, addresses, heardFrom: id })
      this.#gossip.met(id)
    } else if (kind !== 'suspected') {
      this.#gossip.gone(id)
      this.#anycast.gone(id, kind === 'failed')
    }
    for (const listener of this.#listeners) listener(event)
  }

  #describe() {
    const { name, addresses, sequence } = this.#parts.agent.security.record()
    const callable = addresses.filter(isCallable)
    const position = ownPosition(this.#parts.configuration)
    // Routes and mixes need a full list, and a bounded view would publish the offer as a topic.
    const topics = [...this.#gossip.topics, ...(this.isBounded ? [] : [encodeOffer(this.offer)])]
    return { name, addresses: callable, recordSequence: sequence, topics, position }
  }
}
