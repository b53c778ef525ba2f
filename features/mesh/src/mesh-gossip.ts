// Messages between members: to all, or to the subscribers of a topic. These
// messages are signed by their author and forwarded by members. Each recipient judges them as if the
// author had sent them in a session, and each member sends them only to those that may receive them.

import { type Clock, choreClock, type Random, RecentMap } from '@myelin/base'
import { checkOptions, is } from '@myelin/base/options'
import type { TopicMemory } from '@myelin/fabric'
import {
  encodePayload,
  FabricError,
  type GapListener,
  isOwnTopic,
  type Publication,
  type PublicationHandler,
  type Received,
  requireTopic,
  resourceOfTopic,
  type ServedTopic,
  type Subject,
  withGap,
} from '@myelin/fabric'
import type { FeatureHome, MeshSubscribeOptions } from '@myelin/feature'
import { registerBytes } from '@myelin/feature'
import { allows } from '@myelin/guard'
import { type AgentId, AgentKeys, signEnvelope, verifyEnvelopeApart } from '@myelin/identity'
import {
  type Content,
  type Delivery,
  everybody,
  everybodyTag,
  Gossip,
  type GossipFault,
  type GossipOptions,
  type Membership,
  Publisher,
  presenceTopicsMax,
  type TopicTag,
  tagOf,
  topicId,
} from '@myelin/overlay'
import { AuthorGates } from './author-gates.ts'
import { GossipGaps } from './gossip-gaps.ts'
import {
  decodeNumbers,
  decodePositionMessage,
  encodePositionMessage,
  GossipNumbers,
  type PositionMessage,
} from './gossip-numbers.ts'
import { validatorOf } from './gossip-validation.ts'
import { LossySender } from './lossy-sender.ts'
import type { MeshHost } from './mesh-host.ts'
import type { MeshPapers } from './mesh-papers.ts'
import { peerNetworkOf } from './peer-network.ts'
import type { TopicMembers } from './topic-members.ts'

export interface MeshGossipParts {
  readonly agent: MeshHost
  readonly home: FeatureHome
  readonly topicMemory: TopicMemory
  readonly clock: Clock
  readonly random: Random
  readonly options: GossipOptions
  readonly membership: Pick<Membership, 'announce'>
  readonly members: TopicMembers
  readonly papers: MeshPapers
  /** Members with which this agent may open a session. */
  canCall(agent: AgentId): boolean
  /** True for a member that does not answer and would refuse this message too. */
  isSilent(agent: AgentId): boolean
}

const typeName = 'mesh-gossip'
/** The largest message to many, in bytes, because it crosses the connection of each member several times. */
const payloadBytesMax = 1024 * 1024
const waiting = { messagesMax: 1024, bytesMax: 64 * 1024 * 1024 } as const
/** Topics without a subscription whose latest messages can be offered again. */
const publishedMax = 1024
/** Topics that the others learn of. Two tags of a presence say what the agent can do. */
const announcedMax = presenceTopicsMax - 2

export class MeshGossip implements Disposable {
  readonly #parts: MeshGossipParts
  readonly #gossip: Gossip
  /** Undefined if a provider holds the key. The provider then signs each message, and may fail. */
  readonly #publisher: Publisher | undefined
  readonly #handling: Disposable
  readonly #everybody: Disposable | undefined
  readonly #gates: AuthorGates
  readonly #sender: LossySender
  readonly #numbers: GossipNumbers
  readonly #gaps: GossipGaps
  readonly #watching: Disposable
  /** The topics of this agent, with their names in rules and the number of its own subscriptions. */
  readonly #topics = new Map<TopicTag, { readonly about: string; readonly count: number }>()
  readonly #served = new Set<ServedTopic>()
  readonly #published = new RecentMap<TopicTag, string>(publishedMax)
  /** Publications that wait for a lookup, which later ones must not overtake. */
  #waiting = 0

  constructor(parts: MeshGossipParts) {
    const { agent, home, clock, random, options, members } = parts
    this.#parts = parts
    const gates = new AuthorGates(agent, parts.papers)
    this.#gates = gates
    registerBytes(agent.fabric, typeName)
    const sender = new LossySender(agent.fabric, { type: typeName, priority: 'normal', ...waiting })
    this.#sender = sender
    this.#numbers = new GossipNumbers(random)
    this.#gaps = new GossipGaps({
      clock,
      gaps: agent.fabric.internals.works.gaps,
      memory: parts.topicMemory,
      ask: (to, position) =>
        sender.send(to, encodePositionMessage({ ...position, kind: 'question' })),
    })
    this.#watching = agent.fabric.watchPeers((event) => {
      if (event.kind === 'connected') this.#gaps.returned(event.peer.agent)
    })
    const gossip = new Gossip({
      clock: choreClock(clock),
      random,
      options,
      sleepsWhenIdle: true,
      ...members.peers,
      networkOf: (peer) => peerNetworkOf(agent.fabric.sessionsWith(peer)),
      verifyApart: verifyEnvelopeApart,
      refused: (by, fault) => this.#refused(by, fault),
      mayReceive: (peer, content) => this.#mayReceive(peer, content),
      send: (to, message, content) => {
        if (!parts.isSilent(to)) sender.send(to, message, content && this.#subjectOf(content))
      },
    })
    this.#gossip = gossip
    if (home.keys instanceof AgentKeys)
      this.#publisher = new Publisher({ clock, gossip, signer: home.keys })
    this.#handling = agent.fabric.handle(typeName, ({ payload, from }: Received<Uint8Array>) => {
      const position = decodePositionMessage(payload)
      if (position !== undefined) return this.#takePosition(from, position)
      const taken = gossip.receive(from, payload)
      if (!taken.ok) this.#refused(from, taken.fault)
    })
    this.#everybody = gossip.listen(everybodyTag, { handle: (delivery) => gates.receive(delivery) })
    gossip.start()
  }

  get counts(): Gossip['counts'] {
    return this.#gossip.counts
  }

  /** The data that this agent announces about itself. */
  get topics(): TopicTag[] {
    return [...this.#topics.keys()]
  }

  /** The members with which this agent exchanges the messages of its topics. */
  get topicPeers(): AgentId[] {
    return this.topics.flatMap((tag) => this.#gossip.meshOf(tag))
  }

  get served(): ServedTopic[] {
    return [...this.#served]
  }

  /** Called when a member is available, or has announced something new. */
  met(agent: AgentId): void {
    this.#gaps.returned(agent)
    this.#gossip.wake()
  }

  /** Called when a topic may have further subscribers. */
  wake(): void {
    this.#gossip.wake()
  }

  /** Called when a member has failed or left. */
  gone(agent: AgentId): void {
    this.#gossip.gone(agent)
  }

  /**
   * Sends to the handlers of the type at all members. Returns the number of direct recipients,
   * which forward the message.
   */
  async broadcast(type: string, payload: unknown): Promise<number> {
    return await this.#publish(everybody, type, payload)
  }

  async publish(topic: string, payload: unknown, type = 'data'): Promise<number> {
    requireTopic(topic)
    const to = topicId(topic)
    this.#published.take(tagOf(to), () => resourceOfTopic(topic))
    return await this.#publish(to, type, payload, topic)
  }

  subscribe(
    topic: string,
    handler: PublicationHandler<never>,
    options: MeshSubscribeOptions = {},
  ): Disposable {
    checkOptions('mesh.subscribe', options, {
      validate: is.callback,
      onGap: is.callback,
      rate: is.object,
      serves: is.either(is.text, is.oneOf(false)),
    })
    const { validate, rate, serves, onGap } = options
    requireTopic(topic)
    const tag = tagOf(topicId(topic))
    const about = resourceOfTopic(topic)
    const listener: GapListener = { onGap }
    const rank = this.#topics.has(tag) ? this.topics.indexOf(tag) : this.#topics.size
    if (typeof serves === 'string' && rank >= announcedMax) {
      const message = `an agent can serve at most ${announcedMax} topics, its subscriptions included; end one first`
      throw new FabricError('FABRIC_SUBSCRIPTIONS_FULL', message, { kind: 'usage' })
    }
    const { types } = this.#parts.agent.fabric
    const listening = this.#gossip.listen(tag, {
      rate,
      validate: validate && validatorOf({ topic, validate, types, gaps: this.#gaps }),
      handle: (delivery) =>
        this.#deliver(delivery, topic, (one) =>
          handler(withGap(listener, one) as Publication<never>),
        ),
    })
    if (listening === undefined)
      throw new FabricError(
        'FABRIC_SUBSCRIPTIONS_FULL',
        'there are too many topics; unsubscribe from others first',
      )
    this.#count(tag, about, 1)
    const served = serves === false ? undefined : { topic, type: serves }
    if (served !== undefined) this.#served.add(served)
    // A stack is disposed once, so that a second call cannot end another subscription.
    const subscription = new DisposableStack()
    subscription.use(listening)
    // A pool and the agent's own topics need no publication in particular.
    if (onGap !== undefined || (serves === undefined && !isOwnTopic(topic)))
      subscription.use(this.#gaps.listen(topic, listener))
    subscription.defer(() => {
      if (served !== undefined) this.#served.delete(served)
      this.#count(tag, about, -1)
    })
    return subscription
  }

  [Symbol.dispose](): void {
    this.#everybody?.[Symbol.dispose]()
    this.#publisher?.[Symbol.dispose]()
    this.#gossip.close()
    this.#gaps[Symbol.dispose]()
    this.#watching[Symbol.dispose]()
    this.#handling[Symbol.dispose]()
  }

  #deliver(delivery: Delivery, topic: string, handler: PublicationHandler<unknown>): void {
    const { author, envelope } = delivery
    const { type } = envelope
    const { fabric } = this.#parts.agent
    const { access } = this.#parts.agent.security
    const about = resourceOfTopic(topic)
    const numbers = decodeNumbers(envelope.id)
    const position = numbers && { ...numbers, topic, type }
    let isHandled = false
    const handle = (received: Received) => {
      isHandled = true
      if (position !== undefined) this.#gaps.received(author, position)
      return handler({ ...received, topic, number: numbers?.number })
    }
    this.#gates.receive(delivery, { handler: handle, about })
    if (isHandled || position === undefined) return
    // What this agent's own rules refuse is no gap. What it refuses under load is one.
    const isAllowed = access.judge.gateOf(author)?.maySend(type, about) === true
    if (!isAllowed || fabric.types.get(type)?.resource !== undefined)
      this.#gaps.refused(author, position)
  }

  #takePosition(from: AgentId, message: PositionMessage): void {
    const { kind, topic, type } = message
    const subject = { type, about: resourceOfTopic(topic) }
    if (kind === 'question') {
      const answer = { ...this.#numbers.position(topic, type), kind: 'answer' } as const
      this.#sender.send(from, encodePositionMessage(answer), subject)
    } else if (this.#parts.agent.security.access.judge.gateOf(from)?.maySend(type, subject.about))
      this.#gaps.answered(from, message)
  }

  #refused(by: AgentId, fault: GossipFault): void {
    if (isHarmless.has(fault)) return
    const [kind, severity] = ['gossip-invalid', 'warning'] as const
    this.#parts.agent.security.log.record({ kind, severity, agent: by, detail: fault })
  }

  async #publish(to: Uint8Array, type: string, payload: unknown, topic?: string): Promise<number> {
    const { agent, home, clock, random } = this.#parts
    let bytes = encodePayload(agent.fabric.types, type, payload)
    if (bytes.length > payloadBytesMax) {
      const hint = `messages to many can have at most ${payloadBytesMax} bytes; send a reference to the data instead`
      throw new FabricError('FABRIC_PAYLOAD', `the payload is too large; ${hint}`, {
        kind: 'usage',
      })
    }
    const hasPeers = this.#waiting === 0 && this.#gossip.meshOf(tagOf(to)).length > 0
    const searching = hasPeers ? undefined : this.#parts.members.prepare(tagOf(to))
    if (searching !== undefined) {
      // The caller may use its buffer again.
      bytes = new Uint8Array(bytes)
      this.#waiting += 1
      await searching
      this.#waiting -= 1
    }
    const id =
      topic === undefined ? random.fill(new Uint8Array(16)) : this.#numbers.next(topic, type)
    const from = home.keys.publicKey
    const head = { version: 1, id, from, to, type, timestampMs: Math.floor(clock.wallMs()) }
    const message = { ...head, payload: bytes }
    if (this.#publisher !== undefined) return this.#publisher.publish(message)
    return this.#gossip.publish(tagOf(to), await signEnvelope(message, home.keys))
  }

  /**
   * Without a session, this is only a forecast: the member has yet to show its pass or certificate.
   * The sender decides when there is one.
   */
  #mayReceive(peer: AgentId, content: Content): boolean {
    const { agent, canCall } = this.#parts
    const subject = this.#subjectOf(content)
    const inSession = agent.fabric.audience.includes(peer, subject)
    if (inSession !== undefined) return inSession
    const roles = agent.security.access.judge.storedRoles(peer)
    const { policy } = agent.security.access.guard.rules
    return roles === undefined
      ? canCall(peer)
      : allows(policy, roles, 'receives', subject.type, subject.about)
  }

  /** A topic whose name is forgotten counts as one that only roles without limits cover. */
  #subjectOf({ tag, type }: Content): Subject {
    if (tag === everybodyTag) return { type }
    return { type, about: this.#topics.get(tag)?.about ?? this.#published.peek(tag) ?? '' }
  }

  #count(tag: TopicTag, about: string, by: number): void {
    const { membership, clock } = this.#parts
    const count = (this.#topics.get(tag)?.count ?? 0) + by
    const isChanged = (by > 0 && count === 1) || count === 0
    if (count > 0) this.#topics.set(tag, { about, count })
    else this.#topics.delete(tag)
    // Several changes in one turn of the event loop are announced once.
    if (isChanged) clock.defer(() => membership.announce())
  }
}

/** Refusals that can occur without misbehaviour. */
const isHarmless: ReadonlySet<string> = new Set([
  'author_refused',
  'peer_refused',
  'topic_rate',
  'topic_unknown',
  'validators_busy',
])
