// The publishing side: it knows which peers subscribe to what, and encodes a publication once for
// all of them. Every session gets the same bytes, and copies them only into its own record, where
// they are encrypted.

import {
  type Clock,
  checkedVerdict,
  describeError,
  emptyBytes,
  mib,
  RecentMap,
  withDeadline,
} from '@myelin/base'
import type { Connections, Link } from '@myelin/connections'
import { FabricError } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import { publicationTypeName } from '@myelin/wire'
import { subscriptionsMax } from '../limits.ts'
import { postToAudience } from '../messages/audience.ts'
import { ExpectedSubscribers } from './expected-subscribers.ts'
import { ListExchange } from './list-exchange.ts'
import type { PublishOptions, PublishOutcome } from './ports.ts'
import { encodeOrigin, positionsVersion } from './position-codec.ts'
import { type Numbered, PositionSender } from './position-sender.ts'
import { PublicationBurst } from './publication-burst.ts'
import {
  encodePublication,
  type PublicationFrame,
  type SubscriptionsFrame,
} from './publication-codec.ts'
import { type Sequence, Sequences, type TopicSubject } from './sequences.ts'
import { patternsOfTopic, requireTopic, resourceOfTopic, TopicTable } from './topic.ts'

interface Subscriber {
  readonly agent: AgentId
  readonly patterns: Set<string>
  /** Identifies the run of the peer's process that sent the list. */
  epoch: string
  version: number
  /** When the session began in which the complete list arrived. */
  openedMs: number
  positions: PositionSender | undefined
}

type Failure = PublishOutcome['failed'][number]

interface Tally {
  readonly topic: string
  readonly subscribers: number
  readonly failed: readonly Failure[]
}

/** Publications up to this length are encoded in memory that is used again. */
const spareBytesMax = 2 * mib

/** How long a publication that has found a subscriber still waits for the lists of other new peers. */
const lateListsMs = 250

/** Subscribers without a session whose forbidden publications are remembered. */
const absentMax = 64

/** Stands for all topics among those that wait. */
const allTopics = '*'

export interface PublisherParts {
  readonly clock: Clock
  /** Identifies this run of the agent. */
  readonly epoch: Uint8Array
  /** Aborts when the agent closes. */
  readonly closing: AbortSignal
  connections(): Connections
}

export class Publisher {
  readonly lists: ListExchange
  readonly expected: ExpectedSubscribers
  readonly #parts: PublisherParts
  readonly #table = new TopicTable<Subscriber>()
  readonly #subscribers = new Map<AgentId, Subscriber>()
  readonly #burst: PublicationBurst
  /** By topic, the last publication that waits for the lists of new sessions. None overtakes it. */
  readonly #waiting = new Map<string, Promise<unknown>>()
  /** By topic, what to call when it gets its first subscriber. */
  readonly #unheard = new Map<string, () => void>()
  /** A change of roles ends the session, but what the old ones have forbidden is still no gap. */
  readonly #absent = new RecentMap<AgentId, PositionSender>(absentMax)
  readonly #sequences = new Sequences()
  /** The sequence to which the burst adds. */
  #batched: Sequence | undefined
  #last: TopicSubject | undefined
  #spare: Uint8Array | undefined

  constructor(parts: PublisherParts) {
    this.#parts = parts
    this.lists = new ListExchange(parts.clock)
    this.expected = new ExpectedSubscribers({ ...parts, lists: this.lists })
    this.#burst = new PublicationBurst(parts)
  }

  /**
   * Resolves when every subscriber's session has accepted the publication and has room for more. A
   * peer that reads nothing delays this once for ten seconds at most, and one whose process stands
   * still for one second.
   */
  publish(
    frame: PublicationFrame,
    options: PublishOptions,
  ): PublishOutcome | Promise<PublishOutcome> {
    const subject = this.#subjectOf(frame)
    options.signal?.throwIfAborted()
    if (this.#waiting.size > 0 || !this.expected.isEmpty) {
      const waiting = this.#postInTurn(frame, options)
      if (waiting !== undefined) return waiting
    }
    const batched = this.#burst.add(frame, subject, options)
    if (batched > 0) {
      const sequence = this.#batched as Sequence
      sequence.count += 1
      sequence.topic.number += 1
      return { delivered: batched, failed: [] }
    }
    const wouldFail = options.ifUnheard !== 'ignore' && this.#table.of(frame.topic).size === 0
    const lists = wouldFail ? this.#listsInFlight() : undefined
    if (lists !== undefined)
      return this.#postAfter(this.#untilHeard(frame.topic, lists), frame, options)
    return this.#postToEach(frame, subject, options)
  }

  /** Undefined if it need not wait. A wait for subscribers of the last run keeps the order of all topics. */
  #postInTurn(
    frame: PublicationFrame,
    options: PublishOptions,
  ): Promise<PublishOutcome> | undefined {
    const ofTopic = this.#waiting.get(frame.topic)
    const ofAll = this.#waiting.get(allTopics)
    const returned = this.expected.await(frame.topic)
    if (returned === undefined && ofAll === undefined)
      return ofTopic && this.#postAfter(ofTopic, frame, options)
    return this.#postAfter(Promise.all([ofTopic, ofAll, returned]), frame, options, allTopics)
  }

  /** Undefined if no session is so new that its peer may yet turn out to subscribe. */
  #listsInFlight(): Promise<unknown> | undefined {
    const { links, openings } = this.#parts.connections()
    const exchanges = () => links.all().flatMap((link) => this.lists.pending(link) ?? [])
    const waits = [...openings.values(), ...exchanges()]
    return waits.length > 0 ? Promise.all(waits).then(() => Promise.all(exchanges())) : undefined
  }

  /** A new peer that stands still must not keep a topic from those that answer. */
  async #untilHeard(topic: string, lists: Promise<unknown>): Promise<void> {
    await Promise.race([lists, new Promise<void>((resolve) => this.#unheard.set(topic, resolve))])
    this.#unheard.delete(topic)
    const terms = { clock: this.#parts.clock, timeoutMs: lateListsMs, what: 'subscribers' }
    await withDeadline(lists, terms).catch(() => {})
  }

  #wakeHeard(): void {
    for (const [topic, wake] of this.#unheard) if (this.#table.of(topic).size > 0) wake()
  }

  async #postAfter(
    earlier: Promise<unknown>,
    { topic, type, payload }: PublicationFrame,
    options: PublishOptions,
    queue: string = topic,
  ): Promise<PublishOutcome> {
    const { signal } = options
    // The caller may use its memory again while this waits.
    const frame = { topic, type, payload: new Uint8Array(payload) }
    const turn = Promise.withResolvers<void>()
    this.#waiting.set(queue, turn.promise)
    const outcome = earlier.then(() => {
      turn.resolve()
      if (this.#waiting.get(queue) === turn.promise) this.#waiting.delete(queue)
      signal?.throwIfAborted()
      this.#burst.end()
      return this.#postToEach(frame, this.#subjectOf(frame), options)
    })
    return await withDeadline(outcome, { clock: this.#parts.clock, signal, what: 'subscribers' })
  }

  #postToEach(
    frame: PublicationFrame,
    subject: TopicSubject,
    options: PublishOptions,
  ): PublishOutcome | Promise<PublishOutcome> {
    const { topic } = frame
    const all = this.#table.of(topic)
    // `isFor` may publish too, so the memory is taken away while it is in use.
    const spare = this.#spare
    this.#spare = undefined
    const bytes = encodePublication(frame, spare)
    const { isFor, priority = 'normal' } = options
    const ofTopic = this.#sequences.topic(topic)
    const { number } = ofTopic
    ofTopic.number += 1
    const next = (only?: AgentId): Numbered => {
      const sequence = this.#sequences.of(ofTopic, subject, priority, only)
      sequence.count += 1
      return { sequence, count: sequence.count - 1, number, bytes, joined: undefined }
    }
    const shared = isFor === undefined ? next() : undefined
    const { links } = this.#parts.connections()
    const failed: Failure[] = []
    let waits: Promise<void>[] | undefined
    let subscribers = 0
    for (const subscriber of all) {
      const { agent } = subscriber
      // Its list is kept, because it counts as soon as the peer is trusted.
      if (links.any(agent)?.gate.isInAudience === false) {
        if (shared !== undefined) subscriber.positions?.exclude(shared.sequence)
        continue
      }
      if (isFor && checkedVerdict('isFor', isFor(agent)) === false) continue
      subscribers += 1
      const wait = this.#postToOne(subscriber, shared ?? next(agent), options, failed)
      if (wait === undefined) continue
      waits ??= []
      waits.push(wait)
    }
    const tally = { topic, subscribers, failed }
    const isGrown = bytes.length > (spare?.length ?? 0) && bytes.length <= spareBytesMax
    const memory = isGrown ? bytes : spare
    if (waits !== undefined) return this.#afterWaits(waits, memory, tally, options)
    // A session that has room for more has copied the bytes.
    this.#spare = memory
    if (failed.length === 0 && subscribers === all.size && shared && priority === 'normal') {
      this.#batched = shared.sequence
      this.#burst.posted(subject, all, this.#isInStep)
    }
    return outcomeOf(tally, options)
  }

  /** A batch has no positions, so each subscriber has to count on from the last publication. */
  readonly #isInStep = ({ positions }: Subscriber, link: Link): boolean =>
    positions?.isInStep(link, this.#batched as Sequence) !== false

  /** Never rejects. */
  #postToOne(
    subscriber: Subscriber,
    numbered: Numbered,
    options: PublishOptions,
    failed: Failure[],
  ): Promise<void> | undefined {
    const { agent, positions } = subscriber
    const { sequence, bytes } = numbered
    const { subject } = sequence
    const connections = this.#parts.connections()
    const post = positions && ((link: Link) => positions.post(link, numbered, options))
    const letter = { subject, carrier: publicationTypeName, bytes, options, post }
    const fail = (error: unknown): undefined => {
      failed.push({ agent, reason: describeError(error) })
      const mayGet = connections.links.any(agent)?.gate.mayBeTold(subject.type, subject.about)
      if (mayGet === false) positions?.exclude(sequence)
      else positions?.announce([sequence])
    }
    try {
      return postToAudience({ clock: this.#parts.clock, connections }, agent, letter)?.catch(fail)
    } catch (error) {
      return fail(error)
    }
  }

  async #afterWaits(
    waits: readonly Promise<void>[],
    memory: Uint8Array | undefined,
    tally: Tally,
    options: PublishOptions,
  ): Promise<PublishOutcome> {
    await Promise.all(waits)
    this.#burst.waited()
    this.#spare = memory
    return outcomeOf(tally, options)
  }

  /** Throws `FABRIC_TOPIC`. Most publications have the topic and type of the one before. */
  #subjectOf({ topic, type }: PublicationFrame): TopicSubject {
    if (this.#last?.topic !== topic || this.#last.type !== type) {
      requireTopic(topic)
      this.#last = { topic, type, about: resourceOfTopic(topic) }
    }
    return this.#last
  }

  /** Takes a peer's list of subscriptions. Returns false if the list is inconsistent. */
  take(frame: SubscriptionsFrame, link: Link): boolean {
    const { agent } = link.session.peer
    const { kind, epoch, version, patterns } = frame
    const known = this.#subscribers.get(agent)
    const isSameLife = known?.epoch === epoch
    if (isSameLife) known.positions?.enable(link)
    if (kind === 'whole') {
      // Sessions can overlap, so a late list from an old session is ignored.
      if (
        known !== undefined &&
        (isSameLife ? version < known.version : link.openedMs < known.openedMs)
      )
        return true
      const next = known ?? {
        agent,
        patterns: new Set(),
        epoch,
        version,
        openedMs: 0,
        positions: undefined,
      }
      this.#subscribers.set(agent, next)
      if (version < positionsVersion) next.positions = undefined
      else next.positions ??= this.#positionsOf(agent)
      next.positions?.listed(epoch)
      next.positions?.enable(link)
      Object.assign(next, { epoch, version, openedMs: link.openedMs })
      for (const pattern of next.patterns) this.#remove(next, pattern)
      for (const pattern of patterns) this.#add(next, pattern)
      this.#announce(next, next.patterns)
      this.expected.listed(agent, next.patterns)
      this.#wakeHeard()
      return true
    }
    if (known === undefined || !isSameLife || version <= known.version) return true
    if (version > known.version + 1) return false
    known.version = version
    for (const pattern of patterns) {
      if (kind === 'added') this.#add(known, pattern)
      else this.#remove(known, pattern)
    }
    if (kind === 'added') this.#announce(known, new Set(patterns))
    this.expected.listed(agent, known.patterns)
    this.#wakeHeard()
    return known.patterns.size <= subscriptionsMax
  }

  /** The answer to a list. */
  answerTo({ version }: SubscriptionsFrame): Uint8Array {
    if (version < positionsVersion) return emptyBytes
    return encodeOrigin(this.#parts.epoch, this.#sequences.nextSerial)
  }

  /** Publications may have been lost with the session, although the peer has another. */
  sessionEnded(link: Link): void {
    const known = this.#subscribers.get(link.session.peer.agent)
    if (known !== undefined) this.#announce(known, known.patterns)
  }

  /**
   * Called when sessions with the peer have begun or ended. Without a session, it has no
   * subscriptions.
   */
  changed(agent: AgentId): void {
    const known = this.#subscribers.get(agent)
    if (known === undefined || this.#parts.connections().links.count(agent) > 0) return
    this.#subscribers.delete(agent)
    if (known.positions?.hasExcluded) this.#absent.set(agent, known.positions)
    for (const pattern of known.patterns) this.#remove(known, pattern)
  }

  #positionsOf(agent: AgentId): PositionSender {
    const kept = this.#absent.peek(agent)
    this.#absent.delete(agent)
    return kept ?? new PositionSender(this.#parts, agent)
  }

  #announce({ agent, positions }: Subscriber, patterns: ReadonlySet<string>): void {
    const isWanted = (topic: string) => patternsOfTopic(topic).some((one) => patterns.has(one))
    if (patterns.size > 0) positions?.announce(this.#sequences.for(agent, isWanted))
  }

  #add(subscriber: Subscriber, pattern: string): void {
    this.#burst.end()
    subscriber.patterns.add(pattern)
    this.#table.add(pattern, subscriber)
  }

  #remove(subscriber: Subscriber, pattern: string): void {
    this.#burst.end()
    subscriber.patterns.delete(pattern)
    this.#table.remove(pattern, subscriber)
  }
}

export function outcomeOf(
  { topic, subscribers, failed }: Tally,
  options: PublishOptions,
): PublishOutcome {
  options.signal?.throwIfAborted()
  const delivered = subscribers - failed.length
  if (delivered <= 0 && options.ifUnheard !== 'ignore') throw unheard(topic, failed[0]?.reason)
  return { delivered, failed }
}

function unheard(topic: string, reason: string | undefined): FabricError {
  const why =
    reason === undefined
      ? 'no connected peer subscribes to it, or none has given this agent the role publisher'
      : `no subscriber received it: ${reason}`
  const hint = "await the subscription's `ready` first, or publish with ifUnheard: 'ignore'"
  const problem = `"${topic}": ${why}`
  const details = { reason: 'not_delivered', data: { problem } }
  return new FabricError('FABRIC_NO_SUBSCRIBER', `${problem}; ${hint}`, details)
}
