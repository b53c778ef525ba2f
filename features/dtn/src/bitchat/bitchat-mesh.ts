// A node of a BitChat mesh: nodes with small, lossy radios that pass on each other's frames. Any
// node repeats frames, but only admitted ones become peers, whose messages are taken. Messages are
// signed and not encrypted.

import {
  ByteReader,
  type Clock,
  checkedPredicate,
  checkedVerdict,
  describeError,
  type Logger,
  type Random,
  RecentMap,
  silentLogger,
} from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { DtnError } from '../errors.ts'
import { Announcer, decodeAnnouncement, encodeAnnouncement } from './announcer.ts'
import { Exchange, type RadioAnswer } from './exchange.ts'
import { Flood } from './flood.ts'
import { addressOf, everyone, type Frame, type RadioAddress } from './frame.ts'
import { FriendQueues } from './friend-queues.ts'
import { payloadBytesMax, peersMax, presenceMs, strangersMax } from './limits.ts'
import type { Message, RadioSigner } from './message.ts'
import type { Radio } from './radio.ts'
import { Sleeper } from './sleeper.ts'

/** The parts of a `BitChatMesh`. Nodes are named by their public Ed25519 keys. */
export interface BitChatOptions {
  readonly signer: RadioSigner
  /** Frames that one radio hears are repeated on all. */
  readonly radios: readonly Radio[]
  readonly clock: Clock
  readonly random: Random
  readonly logger?: Logger
  /** How long the receivers stay off once the node has a friend. With 0, it never sleeps. */
  readonly sleepMs?: number
  /** Whether a node may be a peer. Asked for each of its messages. */
  admits(key: Uint8Array): boolean
  /** Takes a message of a peer. Resolves with false to refuse it. */
  take(from: Uint8Array, payload: Uint8Array): Promise<boolean>
  /** Called when a peer has come within reach, or is gone. */
  changed?(key: Uint8Array, isPresent: boolean): void
}

/** A node that was heard recently. */
export interface RadioPeer {
  readonly key: Uint8Array
  /** How many radio hops its last message took. */
  readonly hops: number
  /** How many rounds a message to it takes, on average. */
  readonly rounds: number
  /** The address of the node that keeps messages for it while it sleeps. */
  readonly friend: string | undefined
  /** When it was last heard, in monotonic time. */
  readonly heardMs: number
}

const bitChatRules: OptionRules<BitChatOptions> = {
  signer: is.object,
  radios: is.list,
  clock: is.object,
  random: is.object,
  logger: is.object,
  sleepMs: is.number,
  admits: is.callback,
  take: is.callback,
  changed: is.callback,
}

/** Sends and receives messages over radios, and passes on those of others. */
export class BitChatMesh implements Disposable {
  readonly #options: BitChatOptions
  readonly #address: RadioAddress
  readonly #flood: Flood
  readonly #exchange: Exchange
  readonly #queues: FriendQueues
  readonly #announcer: Announcer
  readonly #sleeper: Sleeper | undefined
  readonly #peers = new Map<RadioAddress, RadioPeer>()
  readonly #strangers = new RecentMap<RadioAddress, RadioPeer>(strangersMax)
  #isClosed = false

  /** Starts to listen, and to announce the node. */
  constructor(options: BitChatOptions) {
    checkOptions('BitChatMesh', options, bitChatRules)
    const { signer, radios, clock, random, logger = silentLogger, sleepMs = 0 } = options
    this.#options = options
    const address = addressOf(signer.publicKey)
    const flood = new Flood({ address, radios, clock, random, heard: (one) => this.#hear(one) })
    const handle = (message: Message, hops: number) => this.#handle(message, hops)
    const exchange = new Exchange({ signer, flood, clock, random, logger, handle })
    const announcer = new Announcer({ clock, random, announce: (asks) => this.#announce(asks) })
    const changed = () => announcer.start()
    this.#address = address
    this.#flood = flood
    this.#exchange = exchange
    this.#announcer = announcer
    this.#queues = new FriendQueues(exchange, clock)
    if (sleepMs > 0) this.#sleeper = new Sleeper({ sleepMs, clock, flood, exchange, changed })
    flood.listen()
    announcer.start()
  }

  /** The admitted nodes within reach. */
  get peers(): readonly RadioPeer[] {
    return [...this.#peers.values()]
  }

  /** The last nodes that were heard and are not admitted. */
  get strangers(): readonly RadioPeer[] {
    const sinceMs = this.#options.clock.monotonicMs() - presenceMs
    return [...this.#strangers.values()].filter(({ heardMs }) => heardMs > sinceMs)
  }

  /** Whether the receivers are off. */
  get isAsleep(): boolean {
    return !this.#flood.isListening
  }

  /** Frames by what became of them, and messages with a wrong signature (`forged`). */
  get counts(): Readonly<Record<'sent' | 'heard' | 'repeated' | 'dropped' | 'forged', number>> {
    return { ...this.#flood.counts, ...this.#exchange.counts }
  }

  /** Returns undefined if the node is not a peer at the moment. */
  peer(key: Uint8Array): RadioPeer | undefined {
    return this.#peers.get(addressOf(key))
  }

  /**
   * Sends up to 8 KiB to a peer, and resolves with its answer. Rejects with `DTN_RADIO` if none
   * comes; the peer then counts as gone, although it may have the message.
   */
  async send(to: Uint8Array, payload: Uint8Array): Promise<RadioAnswer> {
    if (payload.length > payloadBytesMax) {
      const message = `a message over BitChat has at most ${payloadBytesMax} bytes; send a bundle`
      throw new DtnError('DTN_RADIO', message, { kind: 'usage' })
    }
    const address = addressOf(to)
    const peer = this.#peers.get(address)
    if (peer === undefined) throw outOfReach()
    if (peer.friend === this.#address) {
      const message = await this.#exchange.sign('data', address, payload)
      if (this.#queues.keep(message, true)) return 'kept'
    }
    this.#sleeper?.stayAwake()
    const sent = await this.#exchange.transfer('data', peer, payload)
    if (sent === undefined) {
      this.#forget(address)
      throw outOfReach()
    }
    const now = this.#peers.get(address)
    if (now) this.#peers.set(address, { ...now, rounds: (3 * now.rounds + sent.rounds) / 4 })
    return sent.answer
  }

  /** Call this when `admits` may answer differently, so that it need not wait for the next messages. */
  review(): void {
    const admits = checkedPredicate('admits', this.#options.admits)
    for (const [address, { key }] of this.#peers) if (!admits(key)) this.#forget(address)
    // Those that admit this node too answer at once.
    if (!this.#isClosed && this.strangers.some(({ key }) => admits(key))) this.#announcer.start()
  }

  /** Stops listening and sending. The caller closes the radios. */
  close(): void {
    this.#isClosed = true
    for (const part of [this.#announcer, this.#sleeper, this.#exchange, this.#flood]) part?.close()
    this.#peers.clear()
  }

  [Symbol.dispose](): void {
    this.close()
  }

  #hear(frame: Frame): void {
    const { destination } = frame
    const isOurs = destination === this.#address
    if (isOurs) this.#sleeper?.stayAwake()
    if (isOurs || destination === everyone || this.#queues.lengthOf(destination) !== undefined)
      this.#exchange.hear(frame)
  }

  async #handle(message: Message, hops: number): Promise<RadioAnswer | undefined> {
    const { kind, destination, key, payload } = message
    const isAdmitted = checkedVerdict('admits', this.#options.admits(key))
    this.#meet(message, hops, isAdmitted)
    if (destination !== this.#address)
      return kind === 'data' && this.#queues.keep(message, isAdmitted) ? 'kept' : undefined
    if (kind === 'announcement' || kind === 'receipt') return undefined
    if (!isAdmitted) return 'refused'
    if (kind === 'data') return (await this.#options.take(key, payload)) ? 'taken' : 'refused'
    if (kind === 'poll')
      return this.#sleeper === undefined && this.#queues.poll(message) ? 'taken' : 'refused'
    const reader = new ByteReader(payload)
    await this.#exchange.hearKept({ destination, id: reader.u32() }, reader.rest())
    return 'taken'
  }

  #meet({ source, key, kind, payload }: Message, hops: number, isAdmitted: boolean): void {
    if (this.#isClosed) return
    const known = this.#peers.get(source)
    const told = kind === 'announcement' ? decodeAnnouncement(payload) : undefined
    const peer = {
      key: known?.key ?? key.slice(),
      hops,
      rounds: known?.rounds ?? 1,
      friend: (told ?? known)?.friend,
      heardMs: this.#options.clock.monotonicMs(),
    }
    this.#strangers.delete(source)
    if (!isAdmitted) {
      this.#forget(source)
      this.#strangers.take(source, () => peer)
      return
    }
    if (known === undefined && this.#peers.size >= peersMax) return
    this.#peers.set(source, peer)
    if (told?.isAsking || known === undefined) this.#announcer.answer()
    if (told?.offersFriendship && hops === 1) this.#sleeper?.offered(peer.key)
    if (known === undefined) this.#options.changed?.(peer.key, true)
  }

  #forget(address: RadioAddress): void {
    const peer = this.#peers.get(address)
    this.#peers.delete(address)
    if (peer !== undefined) this.#options.changed?.(peer.key, false)
  }

  #announce(isAsking: boolean): void {
    const { clock, logger } = this.#options
    const friend = this.#sleeper?.friend && addressOf(this.#sleeper.friend)
    this.#queues.sweep()
    for (const [address, { heardMs }] of this.#peers)
      if (heardMs + presenceMs < clock.monotonicMs() && address !== friend) this.#forget(address)
    const offersFriendship = this.#sleeper === undefined && this.#queues.hasRoom
    this.#exchange
      .announce(encodeAnnouncement({ isAsking, offersFriendship, friend }))
      .catch((error) => {
        logger?.log('warn', 'bitchat-message-failed', { reason: describeError(error) })
      })
  }
}

function outOfReach(): DtnError {
  const message = 'the node does not answer over BitChat; it may be out of range'
  return new DtnError('DTN_RADIO', message, { kind: 'recoverable' })
}
