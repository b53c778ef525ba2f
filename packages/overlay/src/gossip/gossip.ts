// Delivers messages to all subscribers of a topic, in a mesh of any size (gossipsub). Each message
// goes at once to a few peers of the topic, which pass it on. Some others are told about it and ask
// for it if they have missed it. Messages are signed by their author, and members only pass on what
// they have verified.
//
// Pure: clock, random numbers and connections are passed in. Messages may be lost, repeated and
// reordered.

import { err, ok, RecentMap, type Result } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { decodeEnvelope } from '@myelin/wire'
import { fraction, someOf } from '../choice.ts'
import type { GossipFault } from './gossip-fault.ts'
import { Heartbeat } from './heartbeat.ts'
import { History, type Kept } from './history.ts'
import { Intake, type Taken } from './intake.ts'
import { keepLetter, letterOf, markOf, type SignedMessage } from './letter.ts'
import {
  backoffMs,
  batchedShare,
  fanoutTopicsMax,
  idsInFrameMax,
  seenBySignatureMax,
  topicsMax,
} from './limits.ts'
import { decodeGossip, encodeGossip, type GossipMessage, isBatched } from './message.ts'
import { Offers } from './offers.ts'
import {
  type Content,
  type GossipOptions,
  type GossipParts,
  gossipDefaults,
  type Listener,
} from './ports.ts'
import { Recipients } from './recipients.ts'
import { Scores, thresholds } from './scores.ts'
import { Seen } from './seen.ts'
import { type TopicTag, tagOf } from './topic.ts'
import { TopicMesh } from './topic-mesh.ts'

/** Publishes messages and delivers those of others. */
export class Gossip {
  /** Messages by outcome. */
  readonly counts = { published: 0, delivered: 0, duplicates: 0, sent: 0, refused: 0 }
  readonly #parts: GossipParts
  readonly #options: Required<GossipOptions>
  readonly #scores: Scores
  readonly #seen = new Seen()
  /** The latest accepted messages, by their marks. */
  readonly #known = new Seen(seenBySignatureMax)
  readonly #history: History
  readonly #offers: Offers
  readonly #intake: Intake
  readonly #recipients: Recipients
  readonly #topics = new Map<TopicTag, TopicMesh>()
  /** The receivers of messages for topics to which this agent does not subscribe. */
  readonly #fanouts = new RecentMap<TopicTag, Set<AgentId>>(fanoutTopicsMax)
  readonly #heartbeat: Heartbeat

  constructor(parts: GossipParts) {
    const { clock, admits, verify, verifyApart, send } = parts
    this.#parts = parts
    this.#options = { ...gossipDefaults, ...parts.options }
    const scores = new Scores()
    this.#scores = scores
    this.#heartbeat = new Heartbeat(clock, this.#options.heartbeatMs, () => this.#beat())
    this.#history = new History(this.#options.historyLength)
    this.#recipients = new Recipients({ ...parts, meshN: this.#options.meshN })
    this.#offers = new Offers({ scores, seen: this.#seen, send })
    this.#intake = new Intake({
      clock,
      scores,
      ...(admits && { admits }),
      ...(verify && { verify }),
      ...(verifyApart && { verifyApart }),
      refused: (by, fault) => {
        this.counts.refused += 1
        parts.refused?.(by, fault)
      },
      topic: (tag) => this.#topics.get(tag),
      accepted: (topic, taken) => this.#accepted(topic, taken),
    })
  }

  start(): void {
    this.#heartbeat.next(fraction(this.#parts.random) * this.#options.heartbeatMs)
  }

  /** With `sleepsWhenIdle`, call this when a topic may have a new candidate. */
  wake(): void {
    this.#ageScores()
    this.#heartbeat.wake()
  }

  close(): void {
    this.#heartbeat.close()
    for (const topic of this.#topics.values()) topic.close(this.#nowMs())
    this.#topics.clear()
  }

  /** Returns the peers to which messages of a topic are sent at once. */
  meshOf(tag: TopicTag): AgentId[] {
    return [...(this.#topics.get(tag)?.peers ?? [])]
  }

  scoreOf(peer: AgentId): number {
    this.#ageScores()
    return this.#scores.of(peer, this.#nowMs())
  }

  /** Subscribes until disposed. Returns undefined if there are too many topics. */
  listen(tag: TopicTag, listener: Listener): Disposable | undefined {
    this.wake()
    const topic = this.#topics.get(tag) ?? this.#enter(tag, listener)
    const own = { ...listener }
    topic?.listeners.add(own)
    return (
      topic && {
        [Symbol.dispose]: () => {
          if (!topic.listeners.delete(own) || topic.listeners.size > 0) return
          topic.close(this.#nowMs())
          this.#topics.delete(tag)
        },
      }
    )
  }

  /**
   * Sends a signed envelope to the subscribers of the topic in its `to`, with its proof if it
   * belongs to a batch. Returns the number of peers to which it was sent at once.
   */
  publish(tag: TopicTag, envelope: Uint8Array, proof?: Uint8Array): number {
    this.wake()
    const message: SignedMessage =
      proof === undefined ? { kind: 'message', envelope } : { kind: 'batched', proof, envelope }
    const { id, mark, frame } = letterOf(message, encodeGossip(message))
    const nowMs = this.#nowMs()
    this.#seen.add(id, nowMs)
    this.#known.add(mark, nowMs)
    const read = decodeEnvelope(envelope)
    const content = { tag, type: read.ok ? read.value.type : '' }
    this.#history.add(id, content, frame)
    this.counts.published += 1
    return this.#pass(frame, content, this.#withDirect(tag, this.#audience(tag)))
  }

  /** Returns the number of peers to which a message would be sent at once. */
  reach(tag: TopicTag): number {
    this.#ageScores()
    const nowMs = this.#nowMs()
    const peers = [...this.#withDirect(tag, this.#audience(tag))]
    return peers.filter((peer) => this.#mayHear(peer, nowMs)).length
  }

  /** Call this when the peer has disconnected or unsubscribed. */
  gone(peer: AgentId): void {
    for (const topic of this.#topics.values()) topic.remove(peer, this.#nowMs())
    for (const fanout of this.#fanouts.values()) fanout.delete(peer)
  }

  /** Handles a message from an authenticated peer. */
  receive(from: AgentId, bytes: Uint8Array): Result<undefined, GossipFault> {
    this.wake()
    const nowMs = this.#nowMs()
    const taken = this.#take(from, bytes, nowMs)
    if (!taken.ok) this.counts.refused += 1
    return taken
  }

  #take(from: AgentId, bytes: Uint8Array, nowMs: number): Result<undefined, GossipFault> {
    const scores = this.#scores
    if (scores.of(from, nowMs) < thresholds.hear) return err('peer_refused')
    if (!scores.mayTalk(from, nowMs, isBatched(bytes) ? batchedShare : 1)) return err('peer_rate')
    const decoded = decodeGossip(bytes)
    if (!decoded.ok) {
      scores.broughtFalse(from, nowMs)
      return decoded
    }
    const message = decoded.value
    if (message.kind === 'message' || message.kind === 'batched')
      return this.#hear(from, message, bytes, nowMs)
    this.#obey(from, message, nowMs)
    return ok(undefined)
  }

  #obey(from: AgentId, message: Exclude<GossipMessage, SignedMessage>, nowMs: number): void {
    const { send } = this.#parts
    if (message.kind === 'want') {
      const isDeaf = this.#scores.of(from, nowMs) < thresholds.gossip
      const found = isDeaf ? [] : message.ids.map((id) => this.#history.give(id, from))
      for (const kept of found)
        if (kept !== undefined && this.#recipients.includes(from, kept))
          send(from, kept.message, kept)
      return
    }
    const { tag } = message
    const topic = this.#topics.get(tag)
    if (message.kind === 'have') {
      if (topic !== undefined) this.#offers.consider(from, message.ids, nowMs)
    } else if (message.kind === 'prune')
      topic?.pruned(from, message.backoffSeconds, message.peers, nowMs)
    else if (topic !== undefined) topic.grafted(from, nowMs)
    else
      send(from, encodeGossip({ kind: 'prune', tag, backoffSeconds: backoffMs / 1000, peers: [] }))
  }

  #hear(
    from: AgentId,
    message: SignedMessage,
    bytes: Uint8Array,
    nowMs: number,
  ): Result<undefined, GossipFault> {
    if (this.#known.has(markOf(message))) {
      this.counts.duplicates += 1
      return ok(undefined)
    }
    const letter = letterOf(message, bytes)
    const { id } = letter
    this.#offers.arrived(id)
    if (this.#seen.has(id)) {
      this.counts.duplicates += 1
      return ok(undefined)
    }
    const taken = this.#intake.take(from, keepLetter(letter), nowMs)
    // A message that was delayed by a rate limit may come again.
    if (taken.ok || taken.fault === 'message_rejected') this.#seen.add(id, nowMs)
    return taken
  }

  #accepted(topic: TopicMesh, taken: Taken): void {
    const { id, mark, envelope, author, frame, by } = taken
    // A validator may have taken longer than a heartbeat.
    this.wake()
    const nowMs = this.#nowMs()
    this.#known.add(mark, nowMs)
    this.#scores.broughtNew(by, nowMs)
    const content = { tag: tagOf(envelope.to), type: envelope.type }
    this.#history.add(id, content, frame)
    this.counts.delivered += 1
    this.#pass(frame, content, this.#withDirect(content.tag, topic.peers), [by, author])
    for (const listener of topic.listeners) listener.handle(taken)
  }

  /** Sends it to all of them except those that already have it. */
  #pass(
    message: Uint8Array,
    content: Content,
    peers: Iterable<AgentId>,
    having: readonly AgentId[] = [],
  ): number {
    const nowMs = this.#nowMs()
    let sent = 0
    for (const peer of this.#recipients.among(peers, content)) {
      if (having.includes(peer) || !this.#mayHear(peer, nowMs)) continue
      this.#parts.send(peer, message, content)
      sent += 1
    }
    this.counts.sent += sent
    return sent
  }

  #withDirect(tag: TopicTag, peers: ReadonlySet<AgentId>): ReadonlySet<AgentId> {
    const direct = this.#parts.directPeers?.(tag) ?? []
    return direct.length === 0 ? peers : new Set([...peers, ...direct])
  }

  #mayHear(peer: AgentId, nowMs: number): boolean {
    return this.#scores.of(peer, nowMs) >= thresholds.publish
  }

  /**
   * Returns the peers of a topic. If this agent does not subscribe to it, these are the same few
   * subscribers each time.
   */
  #audience(tag: TopicTag): Set<AgentId> {
    const { candidates, random } = this.#parts
    const mesh = this.#topics.get(tag)?.peers
    const audience = mesh === undefined ? this.#fanouts.take(tag, () => new Set()) : new Set(mesh)
    const missing = this.#options.meshN - audience.size
    if (missing <= 0) return audience
    const others = candidates(tag).filter((peer) => !audience.has(peer))
    for (const peer of someOf(others, missing, random)) audience.add(peer)
    return audience
  }

  #enter(tag: TopicTag, listener: Listener): TopicMesh | undefined {
    if (this.#topics.size >= topicsMax) return undefined
    const common = { ...this.#parts, options: this.#options, scores: this.#scores }
    const nowMs = this.#nowMs()
    const topic = new TopicMesh({ ...common, tag }, listener, nowMs)
    this.#topics.set(tag, topic)
    topic.refresh(nowMs)
    return topic
  }

  #beat(): void {
    const { heartbeatMs, historyGossip } = this.#options
    const nowMs = this.#nowMs()
    this.#scores.refresh(heartbeatMs / 1000)
    this.#offers.refresh(nowMs)
    const latest = this.#history.latest(historyGossip)
    for (const [tag, topic] of this.#topics) {
      topic.refresh(nowMs)
      const newcomers = topic.takeNewcomers()
      const kept = latest.get(tag)
      if (kept !== undefined)
        this.#offer(tag, kept, [...newcomers, ...this.#others(tag, topic.peers, nowMs)])
    }
    // The receivers of a fanout may have no way to the other subscribers.
    for (const [tag, kept] of latest) {
      const fanout = this.#topics.has(tag) ? undefined : this.#fanouts.peek(tag)
      if (fanout !== undefined) this.#offer(tag, kept, this.#others(tag, fanout, nowMs))
    }
    this.#recipients.refresh()
    this.#history.shift()
    if (this.#parts.sleepsWhenIdle === true && this.#isIdle()) this.#heartbeat.sleep()
    else this.#heartbeat.next()
  }

  #isIdle(): boolean {
    const isLonely = [...this.#topics.values()].every((topic) => topic.isLonely)
    return isLonely && this.#history.isEmpty && !this.#offers.isWaiting
  }

  /** Old events also lose weight while the heartbeat sleeps. */
  #ageScores(): void {
    const missed = this.#heartbeat.takeMissed()
    if (missed > 0) this.#scores.refresh((missed * this.#options.heartbeatMs) / 1000)
  }

  /** Returns some subscribers that do not get the messages of a topic at once. */
  #others(tag: TopicTag, receivers: ReadonlySet<AgentId>, nowMs: number): AgentId[] {
    const { candidates, random } = this.#parts
    const outside = candidates(tag).filter(
      (peer) => !receivers.has(peer) && this.#scores.of(peer, nowMs) >= thresholds.gossip,
    )
    return someOf(outside, this.#options.meshN, random)
  }

  #offer(tag: TopicTag, latest: readonly Kept[], peers: readonly AgentId[]): void {
    for (const peer of peers) {
      const offered = latest.filter((kept) => this.#recipients.includes(peer, kept))
      const ids = offered.slice(-idsInFrameMax).map(({ id }) => id)
      if (ids.length > 0) this.#parts.send(peer, encodeGossip({ kind: 'have', tag, ids }))
    }
  }

  #nowMs(): number {
    return this.#parts.clock.monotonicMs()
  }
}
