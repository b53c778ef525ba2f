// The peers to which the messages of one topic are sent at once. Both sides agree on it with graft
// and prune messages.

import { TokenBucket } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { someOf } from '../choice.ts'
import { backoffMs, backoffsMax, exchangedPeersMax, topicRate } from './limits.ts'
import { encodeGossip } from './message.ts'
import type { GossipOptions, GossipParts, Listener } from './ports.ts'
import { type Scores, thresholds } from './scores.ts'
import type { TopicTag } from './topic.ts'

export interface TopicMeshParts
  extends Pick<
    GossipParts,
    'candidates' | 'networkOf' | 'random' | 'reserves' | 'rotationHeartbeats' | 'send'
  > {
  readonly tag: TopicTag
  readonly options: Required<GossipOptions>
  readonly scores: Scores
}

/**
 * How often one peer is replaced. Otherwise, two halves that were separated could stay apart
 * although each is complete.
 */
const rotationByDefault = 10
/** If the median score is lower, better peers are added from time to time. */
const medianScoreMin = 5
const opportunity = { heartbeats: 60, peers: 2 } as const
/** Peers of one network that keep their slots although peers of other networks have none. */
const peersOfNetworkMax = 3

export class TopicMesh {
  readonly listeners = new Set<Listener>()
  readonly peers = new Set<AgentId>()
  readonly bucket: TokenBucket
  readonly #parts: TopicMeshParts
  /**
   * Peers that are not asked again until a certain time, and whether this agent has removed them.
   * Removed ones may not ask either.
   */
  readonly #backoffs = new Map<
    AgentId,
    { readonly untilMs: number; readonly isSentAway: boolean }
  >()
  /** Subscribers that were named by peers which have removed this agent. */
  #named: readonly AgentId[] = []
  /** Peers that were added since the last heartbeat. */
  readonly #newcomers = new Set<AgentId>()
  #heartbeats = 0
  /** As of the last search for peers. */
  #hasCandidates = true

  constructor(parts: TopicMeshParts, { rate = topicRate }: Listener, nowMs: number) {
    this.#parts = parts
    this.bucket = new TokenBucket(rate, nowMs)
  }

  /** Whether it has no peer, and knows none that it could ask, now or after a backoff. */
  get isLonely(): boolean {
    return this.peers.size === 0 && !this.#hasCandidates
  }

  /** Handles the request of a peer to be added. */
  grafted(peer: AgentId, nowMs: number): void {
    const { scores, options } = this.#parts
    if (this.peers.has(peer)) return
    const backoff = this.#backoffs.get(peer)
    const isEarly = backoff?.isSentAway === true && backoff.untilMs > nowMs
    if (isEarly) scores.offended(peer, nowMs)
    const isWelcome = !isEarly && scores.of(peer, nowMs) >= 0 && this.peers.size < options.meshHigh
    if (isWelcome) this.#add(peer, nowMs)
    else this.#sendAway(peer, nowMs)
  }

  /** Call this when a peer has left or refused. */
  pruned(peer: AgentId, seconds: number, named: readonly AgentId[], nowMs: number): void {
    const { scores } = this.#parts
    this.remove(peer, nowMs)
    this.#backOff(peer, nowMs + Math.min(backoffMs, seconds * 1000), false)
    // Only peers with a good score may recommend others.
    if (scores.of(peer, nowMs) >= thresholds.exchange) this.#named = named
  }

  remove(peer: AgentId, nowMs: number): void {
    this.#newcomers.delete(peer)
    if (this.peers.delete(peer)) this.#parts.scores.inMesh(peer, false, nowMs)
  }

  /** Brings the number of peers back to its target, with the best ones that are available. */
  refresh(nowMs: number): void {
    const { options, scores, random, rotationHeartbeats = rotationByDefault } = this.#parts
    const { meshN, meshLow, meshHigh } = options
    for (const peer of this.peers) if (scores.of(peer, nowMs) < 0) this.#sendAway(peer, nowMs)
    if (this.peers.size < meshLow) this.#invite(meshN - this.peers.size, nowMs)
    else if (this.peers.size > meshHigh) {
      const surplus = this.#byScore(someOf([...this.peers], this.peers.size, random), nowMs)
      for (const peer of surplus.slice(0, this.peers.size - meshN)) this.#sendAway(peer, nowMs)
    }
    this.#diversify(nowMs)
    this.#heartbeats += 1
    if (this.#heartbeats % rotationHeartbeats === 0) this.#rotate(nowMs)
    if (this.#heartbeats % opportunity.heartbeats === 0) this.#improve(nowMs)
    for (const [peer, { untilMs }] of this.#backoffs)
      if (untilMs <= nowMs) this.#backoffs.delete(peer)
  }

  /** Call this when this agent has unsubscribed. */
  close(nowMs: number): void {
    for (const peer of this.peers) this.#sendAway(peer, nowMs)
  }

  /** Returns each added peer once. It was not sent the messages from before, so it needs an offer. */
  takeNewcomers(): AgentId[] {
    const newcomers = [...this.#newcomers]
    this.#newcomers.clear()
    return newcomers
  }

  #invite(count: number, nowMs: number, scoreMin = 0): void {
    const { candidates, tag, random } = this.#parts
    const fit = new Set([...candidates(tag), ...this.#named])
    this.#named = []
    this.#hasCandidates = fit.size > 0
    const free = [...fit].filter((peer) => this.#mayInvite(peer, nowMs, scoreMin))
    for (const peer of someOf(free, count, random)) this.#graft(peer, nowMs)
  }

  #mayInvite(peer: AgentId, nowMs: number, scoreMin = 0): boolean {
    const isFree = !this.peers.has(peer) && (this.#backoffs.get(peer)?.untilMs ?? 0) <= nowMs
    return isFree && this.#parts.scores.of(peer, nowMs) >= scoreMin
  }

  #graft(peer: AgentId, nowMs: number): void {
    this.#add(peer, nowMs)
    this.#parts.send(peer, encodeGossip({ kind: 'graft', tag: this.#parts.tag }))
  }

  /**
   * Replaces the worst peers of a network that has too many slots, so that one host with many
   * identities cannot take them all. A peer leaves only for one that is known to be elsewhere.
   */
  #diversify(nowMs: number): void {
    const { networkOf, candidates, reserves = candidates, tag, random } = this.#parts
    if (networkOf === undefined || this.peers.size <= peersOfNetworkMax) return
    const counts = new Map<string, number>()
    /** Undefined for a peer whose network is not known. */
    const takesSlot = (peer: AgentId): boolean | undefined => {
      const network = networkOf(peer)
      if (network === undefined) return undefined
      const count = (counts.get(network) ?? 0) + 1
      counts.set(network, count)
      return count <= peersOfNetworkMax
    }
    const bestFirst = this.#byScore([...this.peers], nowMs).reverse()
    const surplus = bestFirst.filter((peer) => takesSlot(peer) === false)
    if (surplus.length === 0) return
    // The candidates are the nearest peers, and one network may have all of those.
    const known = new Set([...candidates(tag), ...reserves(tag)])
    const free = [...known].filter((peer) => this.#mayInvite(peer, nowMs))
    const others = free.filter((peer) => takesSlot(peer) === true)
    for (const peer of someOf(others, surplus.length, random)) {
      this.#sendAway(surplus.pop() as AgentId, nowMs)
      this.#graft(peer, nowMs)
    }
  }

  #rotate(nowMs: number): void {
    const { options, random } = this.#parts
    const old = someOf([...this.peers], 1, random)
    this.#invite(1, nowMs)
    if (this.peers.size > options.meshN) for (const peer of old) this.#sendAway(peer, nowMs)
  }

  #improve(nowMs: number): void {
    const { scores } = this.#parts
    const sorted = this.#byScore([...this.peers], nowMs)
    const middle = sorted[Math.floor(sorted.length / 2)]
    const median = middle === undefined ? 0 : scores.of(middle, nowMs)
    if (median < medianScoreMin) this.#invite(opportunity.peers, nowMs, median + Number.EPSILON)
  }

  #byScore(peers: AgentId[], nowMs: number): AgentId[] {
    const { scores } = this.#parts
    return peers.sort((a, b) => scores.of(a, nowMs) - scores.of(b, nowMs))
  }

  #add(peer: AgentId, nowMs: number): void {
    this.peers.add(peer)
    this.#newcomers.add(peer)
    this.#parts.scores.inMesh(peer, true, nowMs)
  }

  #sendAway(peer: AgentId, nowMs: number): void {
    const { tag, random, send } = this.#parts
    this.remove(peer, nowMs)
    this.#backOff(peer, nowMs + backoffMs, true)
    const peers = someOf([...this.peers], exchangedPeersMax, random)
    send(peer, encodeGossip({ kind: 'prune', tag, backoffSeconds: backoffMs / 1000, peers }))
  }

  #backOff(peer: AgentId, untilMs: number, isSentAway: boolean): void {
    if (this.#backoffs.size < backoffsMax) this.#backoffs.set(peer, { untilMs, isSentAway })
  }
}
