// Takes the packets that peers bring to this agent's mix. While there are few, it opens them itself, and while there
// are many, threads do. A packet that is refused gets no answer, so its sender learns neither why nor how busy the mix is.

import { availableParallelism } from 'node:os'
import {
  type Clock,
  choreClock,
  containmentOf,
  describeError,
  type Logger,
  type Result,
  type Timer,
  TokenBucket,
} from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import type { AgentId, MailKeys } from '@myelin/identity'
import { PeerAllowance } from '@myelin/onion/routes'
import { MixNode, type MixNodeParts, type MixRefusal } from '../mix-node.ts'
import { openAnyMixPacket } from '../packet.ts'
import { openSphinxMixPacket, sphinxPacketBytes } from '../sphinx-packets.ts'
import { MixThreads } from './mix-threads.ts'

/** Seconds of its rate that a peer may bring at once. */
const burstSeconds = 5
/** What the agent opens itself: a tenth of the time of its thread. */
const ownRate = { perSecond: 1000, burst: 250 }
/** Threads end when they were not needed for so long. */
const threadsIdleMs = 60_000

export interface MixIntakeParts extends Omit<MixNodeParts, 'open'> {
  readonly clock: Clock
  readonly logger: Logger
  readonly mailKeys: Pick<MailKeys, 'all' | 'current' | 'exportSeed' | 'find'>
  /** The settings `mix` of these names. */
  readonly peerRate: number
  readonly threads: number
}

export interface MixCounts {
  /** Packets that were passed on, and those that were for this agent. */
  readonly forwarded: number
  readonly received: number
  readonly refused: Readonly<Partial<Record<MixRefusal | 'mix_rate', number>>>
  /** Packets that are held back now. */
  readonly held: number
  /** Threads that open packets now, apart from that of the agent. */
  readonly threads: number
}

export class MixIntake implements Disposable {
  readonly #parts: MixIntakeParts
  readonly #node: MixNode
  readonly #allowance: PeerAllowance
  readonly #own: TokenBucket
  readonly #passed = { forwarded: 0, received: 0 }
  readonly #refused = new Map<string, number>()
  #threadsWanted: number
  #threads: MixThreads | undefined
  #timer: Timer | undefined
  #wasBusy = false
  #isOver = false

  constructor(parts: MixIntakeParts) {
    const { clock, mailKeys, peerRate: perSecond, threads } = parts
    this.#parts = parts
    const findKey = (id: Uint8Array) => mailKeys.find(id)
    const open: MixNodeParts['open'] = (packet) =>
      packet.length === sphinxPacketBytes
        ? openSphinxMixPacket(packet, mailKeys.all())
        : openAnyMixPacket(packet, findKey)
    this.#node = new MixNode({ ...parts, open })
    this.#node.start()
    this.#allowance = new PeerAllowance(clock, { perSecond, burst: burstSeconds * perSecond })
    this.#own = new TokenBucket(ownRate, clock.monotonicMs())
    // A simulated clock does not wait for threads.
    const isReal = (containmentOf(clock)?.clock ?? clock) === systemClock
    this.#threadsWanted = isReal ? threads || availableParallelism() : 1
  }

  get counts(): MixCounts {
    const refused = Object.fromEntries(this.#refused)
    return { ...this.#passed, refused, held: this.#node.held, threads: this.#threads?.count ?? 0 }
  }

  /** The packet still belongs to the caller. */
  take(packet: Uint8Array, from: AgentId): void {
    if (!this.#allowance.take(from)) this.#refuse('mix_rate')
    else if (this.#threadsFor(packet) === undefined)
      this.#count(this.#node.processPacket(packet, from))
    else if (!this.#threads?.open(packet, from)) this.#refuse('mix_full')
  }

  [Symbol.dispose](): void {
    this.#isOver = true
    this.#endThreads()
  }

  #threadsFor(packet: Uint8Array): MixThreads | undefined {
    if (this.#threadsWanted < 2 || packet.length === sphinxPacketBytes) return undefined
    const isBusy = !this.#own.take(1, this.#parts.clock.monotonicMs())
    if (isBusy) this.#wasBusy = true
    if (isBusy && this.#threads === undefined) this.#startThreads()
    return this.#threads?.canOpen(packet) ? this.#threads : undefined
  }

  #startThreads(): void {
    const { mailKeys, logger } = this.#parts
    const seed = mailKeys.exportSeed()
    if (seed === undefined || this.#isOver) return
    const { publicKey } = mailKeys.current
    this.#threads = new MixThreads({
      count: this.#threadsWanted,
      publicKey,
      seed,
      opened: (opening, from) => {
        if (!this.#isOver) this.#count(this.#node.processOpened(opening, from))
      },
      failed: (error) => {
        logger.log('warn', 'mix-thread-failed', { reason: describeError(error) })
        this.#threadsWanted = 1
        this.#endThreads()
      },
    })
    this.#watch(publicKey)
  }

  /** Threads also end when the agent has a newer key than theirs. */
  #watch(publicKey: Uint8Array): void {
    const { clock, mailKeys } = this.#parts
    this.#wasBusy = false
    this.#timer = choreClock(clock).setTimer(threadsIdleMs, () => {
      if (this.#wasBusy && mailKeys.current.publicKey === publicKey) this.#watch(publicKey)
      else this.#endThreads()
    })
  }

  #endThreads(): void {
    this.#timer?.cancel()
    this.#threads?.[Symbol.dispose]()
    this.#threads = undefined
  }

  #count(processed: Result<'forwarded' | 'received', MixRefusal>): void {
    if (processed.ok) this.#passed[processed.value] += 1
    else this.#refuse(processed.fault)
  }

  #refuse(fault: MixRefusal | 'mix_rate'): void {
    this.#refused.set(fault, (this.#refused.get(fault) ?? 0) + 1)
    this.#parts.logger.log('debug', 'mix-packet-refused', { fault })
  }
}
