// All packets that begin at this agent leave here: mail, requests, answers, and the loops that are its cover traffic.

import { type Clock, concatBytes, type Random } from '@myelin/base'
import { type AgentId, agentIdOf } from '@myelin/identity'
import type { RelayAgent } from '@myelin/onion/routes'
import { MixSender } from '../sender.ts'
import type { MixArrivals } from './mix-arrivals.ts'
import { probeBytes } from './mix-audit.ts'
import { type MixEnd, type MixPaths, mixesOnPath } from './mix-paths.ts'

/** How often a message is sent until its recipient answers. */
export const attemptsMax = 5
/** How much longer each attempt waits than the one before: a slow network gets slower if all is sent again at once. */
export const growth = 1.5
const agentBytes = 32
/** How long the way to another agent and back may take, apart from delays. */
const wayMs = 5000
/** How long a link of 256 kbit/s needs for the largest packet. */
const slowPacketMs = 250
/** The delays of a loop take longer than so many means once in two million times. */
const loopMeans = 20
/** How long a missing answer on a far link waits for a second one. */
const missMemoryMs = 300_000
/** Loops through each mix that is probed, and in all. */
const [probesEach, probesMax] = [6, 96]

export interface MixOutboxParts {
  readonly clock: Clock
  readonly random: Random
  readonly paths: MixPaths
  readonly arrivals: MixArrivals
  readonly meanMs: number
  /** The mean time between two packets, whether there is mail or not. 0 for mail only. */
  readonly coverMs: number
  /** Whether the link to any of these agents is far or slow. */
  isAnyFar(agents: readonly AgentId[]): boolean
  forward(to: AgentId, packet: Uint8Array): void
}

export class MixOutbox implements Disposable {
  readonly #parts: MixOutboxParts
  readonly #sender: MixSender
  /** The mixes of the next loop. They are drawn in advance, because its turn does not wait. */
  #next: readonly RelayAgent[] | undefined
  #probing: Promise<void> | undefined
  /** When an attempt over far links went unanswered and caused no probe. */
  #missedMs = Number.NEGATIVE_INFINITY
  #isOver = false

  constructor(parts: MixOutboxParts) {
    this.#parts = parts
    const { clock, random, coverMs, forward } = parts
    this.#sender = new MixSender({
      clock,
      random,
      coverMs,
      // In the queue, a packet begins with the agent to which it goes.
      send: (queued) =>
        forward(agentIdOf(queued.subarray(0, agentBytes)), queued.subarray(agentBytes)),
      cover: () => this.#cover(),
    })
  }

  /** Packets that wait for their turn. */
  get waiting(): number {
    return this.#sender.waiting
  }

  /** Twice as long as the way there and back takes on average. */
  get answerMs(): number {
    const { meanMs, coverMs } = this.#parts
    return wayMs + 2 * (2 * (mixesOnPath + 1) * meanMs + coverMs * (2 + this.waiting))
  }

  /** How long an attempt waits for its answer. Mixes show no progress, so slow links get time for each packet. */
  attemptMs(attempt: number, packets: number, passed: readonly AgentId[]): number {
    const travelMs = this.#parts.isAnyFar(passed) ? 2 * packets * slowPacketMs : 0
    return this.answerMs * growth ** attempt + travelMs
  }

  /** Resolves with the mixes that the packet passes. */
  async send(to: MixEnd, data: Uint8Array): Promise<readonly AgentId[]> {
    const mixes = await this.#parts.paths.between(to.agent)
    this.#queue(this.#packetFor(mixes, to, data))
    return mixes.map(({ agent }) => agent)
  }

  /** Sends a packet that was made from a reply block. */
  pass(to: Uint8Array, packet: Uint8Array): void {
    this.#queue(concatBytes(to, packet))
  }

  /** Sends loops through these mixes. Resolves when they are back or lost. */
  async probe(mixes: readonly AgentId[]): Promise<void> {
    const targets = Array.from({ length: probesEach }, () => mixes).flat()
    const loops = targets.slice(0, probesMax).map(async (through) => {
      const path = await this.#parts.paths.forLoop(through)
      if (path === undefined || this.#isOver) return
      const { packet, judged } = this.#loop(path, this.waiting)
      this.#queue(packet)
      await judged
    })
    await Promise.all(loops)
  }

  /**
   * Call this with the mixes of packets that got no answer. Cover traffic has loops enough to find the reason.
   * On far links, one missing answer is usually a stall, which loops would prolong, so only the second causes a probe.
   */
  suspect(mixes: readonly AgentId[]): void {
    if (this.#parts.coverMs > 0 || this.#isOver) return
    if (this.#parts.isAnyFar(mixes) && !this.#isSecondMiss()) return
    this.#probing ??= this.probe([...new Set(mixes)])
      .catch(() => {})
      .finally(() => {
        this.#probing = undefined
      })
  }

  [Symbol.dispose](): void {
    this.#isOver = true
    this.#sender[Symbol.dispose]()
  }

  /** Attempts that waited at the same time count as one. */
  #isSecondMiss(): boolean {
    const nowMs = this.#parts.clock.monotonicMs()
    if (nowMs - this.#missedMs > missMemoryMs + 2 * this.answerMs) this.#missedMs = nowMs
    return nowMs - this.#missedMs >= this.answerMs
  }

  #cover(): Uint8Array | undefined {
    const path = this.#next
    const drawn = (next: readonly RelayAgent[] | undefined) => {
      this.#next = next
    }
    this.#parts.paths.forLoop().then(drawn, () => {})
    return path && this.#loop(path, 0).packet
  }

  /** A packet that comes back to this agent, after `before` others have left. No other agent can tell it from mail. */
  #loop(mixes: readonly RelayAgent[], before: number) {
    const { paths, arrivals, random, meanMs, coverMs } = this.#parts
    const id = random.fill(new Uint8Array(probeBytes))
    const packet = this.#packetFor(mixes, paths.self, id)
    const patienceMs = wayMs + loopMeans * meanMs + 2 * coverMs * (before + 1)
    const judged = arrivals.wait(id, patienceMs).then((atMs) => {
      paths.looped(mixes, atMs === undefined)
    })
    return { packet, judged }
  }

  #packetFor(mixes: readonly RelayAgent[], end: MixEnd, data: Uint8Array): Uint8Array {
    const { clock, random, paths } = this.#parts
    const hops = paths.hopsOf([...mixes, end])
    const options = { random, nowMs: clock.wallMs() }
    const packet = paths.kindFor(end).createPacket(data, hops, options)
    if (packet === undefined || hops[0] === undefined)
      throw new Error('an agent has an unusable key in its record')
    return concatBytes(hops[0].agent, packet)
  }

  #queue(packet: Uint8Array): void {
    if (this.#isOver) throw new Error('the agent is closed')
    if (!this.#sender.send(packet)) throw new Error('too many packets wait')
  }
}
