// Encrypted datagrams (spec/session-protocol.md §12). Each contains its counter, so datagrams may be lost,
// repeated or reordered. A datagram for a group is encrypted once. Pure: any transport for
// datagrams can carry them.
//
//   version and kind   1    11 one sender per secret; 12 a group
//   epoch              1    of the key, modulo 256
//   sender             4    only in a group
//   counter            8    from 0 in each epoch; the nonce is IV xor counter
//   ciphertext ‖ tag        the header is the associated data
//
// A counter is only recorded after the tag has been verified, so datagrams of strangers change no
// state. An agent that has a group's secret can send as any of its members: a group key
// distinguishes members from strangers, but not from each other.

import { err, ok, type Result } from '@myelin/base'
import { wipe } from '@myelin/crypto'
import { SessionError } from '../errors.ts'
import {
  datagramBytesMax,
  datagramEpochsAheadMax,
  datagramSendersDefault,
  datagramSendersMax,
  datagramsPerKeyMax,
} from '../limits.ts'
import type { PlainSuite } from '../negotiation.ts'
import { tagBytes } from '../records/record-cipher.ts'
import {
  checkOption,
  checkSecret,
  checkSender,
  DatagramKeys,
  nextDatagramSecret,
} from './datagram-keys.ts'
import { ReplayWindow } from './replay-window.ts'

const kindOfPair = 0x11
const kindOfGroup = 0x12
const pairHeaderBytes = 10
const groupHeaderBytes = 14
/** Stands for the only sender in the tables of a channel between two agents. */
const onlySender = 0

/** Why a datagram was not accepted. */
export type DatagramFault =
  /** It is shorter than header and tag, or longer than any datagram. */
  | 'datagram_length'
  /**
   * It has another version, or belongs to a group although a channel's datagram was expected, or
   * the other way round.
   */
  | 'datagram_kind'
  /** Its epoch is older than the previous one, or too far ahead. */
  | 'datagram_epoch'
  /** Its sender is not in the list of allowed senders. */
  | 'datagram_sender'
  /** The maximum number of senders is known already. */
  | 'datagram_senders_full'
  | 'datagram_counter'
  | 'datagram_replayed'
  /** It is older than the replay window, so it may be a replay. */
  | 'datagram_late'
  /** It was not encrypted with this key, or was changed on the way. */
  | 'datagram_forged'
  | 'datagram_closed'

/** Settings of a `DatagramSealer`. */
export interface DatagramSealerOptions {
  /**
   * The number of this member, which no other member of the group may have. Leave it out if the
   * secret has one sender.
   */
  readonly sender?: number
  /**
   * The number of datagrams after which the key is updated. The default is the limit of the cipher.
   */
  readonly datagramsPerKey?: number
}

/**
 * Encrypts the datagrams of one sender. Use a secret for one sealer only, or for one per sender
 * number in a group: a second sealer, even after a restart, would count from 0 again and repeat
 * nonces.
 */
export class DatagramSealer implements Disposable {
  /** The difference between the sizes of a datagram and its plaintext, in bytes. */
  readonly datagramOverheadBytes: number
  readonly #suite: PlainSuite
  readonly #sender: number | undefined
  readonly #header: Uint8Array
  readonly #datagramsPerKey: number
  readonly #view: DataView
  #secret: Uint8Array
  #keys: DatagramKeys
  #epoch = 0
  #counter = 0
  #isClosed = false

  /** Takes ownership of `secret` and wipes it. */
  constructor(suite: PlainSuite, secret: Uint8Array, options: DatagramSealerOptions = {}) {
    const { sender, datagramsPerKey = datagramsPerKeyMax } = options
    this.#datagramsPerKey = checkOption('datagramsPerKey', datagramsPerKey, datagramsPerKeyMax)
    this.#suite = suite
    this.#secret = checkSecret(secret)
    this.#sender = sender === undefined ? undefined : checkSender(sender)
    const headerBytes = sender === undefined ? pairHeaderBytes : groupHeaderBytes
    this.#header = new Uint8Array(headerBytes)
    this.#view = new DataView(this.#header.buffer)
    this.#header[0] = sender === undefined ? kindOfPair : kindOfGroup
    if (sender !== undefined) this.#view.setUint32(2, sender)
    this.datagramOverheadBytes = headerBytes + tagBytes
    this.#keys = new DatagramKeys(suite, this.#secret, this.#sender)
  }

  /** The number of key updates so far. */
  get epoch(): number {
    return this.#epoch
  }

  /**
   * Encrypts one datagram into new memory. The key is updated when it has reached its limit. Throws
   * if the plaintext is too long or the sealer is disposed.
   */
  seal(plaintext: Uint8Array): Uint8Array {
    this.#checkOpen()
    if (plaintext.length + this.datagramOverheadBytes > datagramBytesMax) {
      const message = `${plaintext.length} bytes do not fit into a datagram; send a message in a session`
      throw new SessionError('SESSION_MESSAGE_TOO_LARGE', message, { kind: 'usage' })
    }
    if (this.#counter >= this.#datagramsPerKey) this.update()
    const header = this.#header
    header[1] = this.#epoch % 256
    this.#view.setBigUint64(header.length - 8, BigInt(this.#counter))
    const datagram = new Uint8Array(plaintext.length + this.datagramOverheadBytes)
    datagram.set(header)
    this.#keys.sealInto(this.#counter, plaintext, header, datagram, header.length)
    this.#counter += 1
    return datagram
  }

  /**
   * Moves to the next key and wipes the old one. In a group, senders have to keep up with the epoch
   * of the received datagrams.
   */
  update(): void {
    this.#checkOpen()
    const next = nextDatagramSecret(this.#secret)
    wipe(this.#secret)
    this.#keys.wipe()
    this.#secret = next
    this.#keys = new DatagramKeys(this.#suite, next, this.#sender)
    this.#epoch += 1
    this.#counter = 0
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    wipe(this.#secret)
    this.#keys.wipe()
  }

  #checkOpen(): void {
    if (!this.#isClosed) return
    const message = 'this sealer was disposed; create another with a new secret'
    throw new SessionError('SESSION_CLOSED', message, { kind: 'usage' })
  }
}

/** Settings of a `DatagramOpener`. */
export interface DatagramOpenerOptions {
  /** Whether the secret belongs to a group, whose datagrams name their senders. */
  readonly isGroup?: boolean
  /**
   * The allowed senders, if they are known. Datagrams of others are refused before any computation.
   */
  readonly senders?: ReadonlySet<number>
  /**
   * The number of senders whose counters are remembered. Further ones are refused until the next
   * key update.
   */
  readonly sendersMax?: number
}

/** A decrypted datagram. */
export interface OpenedDatagram {
  readonly plaintext: Uint8Array
  /** The sender's number, in a group. */
  readonly sender?: number
  readonly epoch: number
  readonly counter: number
}

interface SenderState {
  readonly keys: DatagramKeys
  readonly window: ReplayWindow
}

interface Epoch {
  readonly number: number
  readonly secret: Uint8Array
  readonly senders: Map<number, SenderState>
}

/**
 * Decrypts each datagram once, in any order, if it belongs to the present epoch or the previous
 * one. The first datagram of a later epoch moves the opener there.
 */
export class DatagramOpener implements Disposable {
  readonly #suite: PlainSuite
  readonly #isGroup: boolean
  readonly #headerBytes: number
  readonly #senders: ReadonlySet<number> | undefined
  readonly #sendersMax: number
  #previous: Epoch | undefined
  #present: Epoch
  /** Later epochs, as far as datagrams have needed them. */
  readonly #ahead: Epoch[] = []
  #isClosed = false

  /** Takes ownership of `secret` and wipes it. */
  constructor(suite: PlainSuite, secret: Uint8Array, options: DatagramOpenerOptions = {}) {
    const { isGroup = false, senders, sendersMax = datagramSendersDefault } = options
    this.#suite = suite
    this.#isGroup = isGroup
    this.#headerBytes = isGroup ? groupHeaderBytes : pairHeaderBytes
    this.#senders = senders
    this.#sendersMax = checkOption('sendersMax', sendersMax, datagramSendersMax)
    this.#present = { number: 0, secret: checkSecret(secret), senders: new Map() }
  }

  /** The highest epoch of a decrypted datagram, or the one to which `update` has moved. */
  get epoch(): number {
    return this.#present.number
  }

  /** Decrypts `datagram`, which is untrusted. Returns a fault instead of throwing. */
  open(datagram: Uint8Array): Result<OpenedDatagram, DatagramFault> {
    if (this.#isClosed) return err('datagram_closed')
    const headerBytes = this.#headerBytes
    if (datagram.length < headerBytes + tagBytes || datagram.length > datagramBytesMax)
      return err('datagram_length')
    if (datagram[0] !== (this.#isGroup ? kindOfGroup : kindOfPair)) return err('datagram_kind')
    const view = new DataView(datagram.buffer, datagram.byteOffset, headerBytes)
    const epoch = this.#epochOf(datagram[1] as number)
    if (epoch === undefined) return err('datagram_epoch')
    const sender = this.#isGroup ? view.getUint32(2) : onlySender
    if (this.#isGroup && this.#senders?.has(sender) === false) return err('datagram_sender')
    const known = epoch.senders.get(sender)
    if (known === undefined && epoch.senders.size >= this.#sendersMax)
      return err('datagram_senders_full')
    const counter = Number(view.getBigUint64(headerBytes - 8))
    if (!Number.isSafeInteger(counter)) return err('datagram_counter')
    const state = known ?? this.#derive(epoch, sender)
    const judged = state.window.check(counter)
    if (judged !== 'fresh') return err(judged === 'seen' ? 'datagram_replayed' : 'datagram_late')
    const header = datagram.subarray(0, headerBytes)
    const plaintext = state.keys.open(counter, datagram.subarray(headerBytes), header)
    if (plaintext === undefined) {
      if (!epoch.senders.has(sender)) state.keys.wipe()
      return err('datagram_forged')
    }
    epoch.senders.set(sender, state)
    state.window.mark(counter)
    while (epoch.number > this.#present.number) this.update()
    const from = this.#isGroup ? { sender } : {}
    return ok({ plaintext, ...from, epoch: epoch.number, counter })
  }

  /** Moves to the next epoch. The first datagram of that epoch would do the same. */
  update(): void {
    if (this.#isClosed) return
    if (this.#previous !== undefined) wipeEpoch(this.#previous)
    this.#previous = this.#present
    this.#present = this.#epochAhead(1)
    this.#ahead.shift()
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    for (const epoch of [this.#previous, this.#present, ...this.#ahead])
      if (epoch !== undefined) wipeEpoch(epoch)
  }

  #epochOf(byte: number): Epoch | undefined {
    const ahead = (byte - (this.#present.number % 256) + 256) % 256
    if (ahead === 0) return this.#present
    if (ahead === 255) return this.#previous
    return ahead <= datagramEpochsAheadMax ? this.#epochAhead(ahead) : undefined
  }

  #epochAhead(steps: number): Epoch {
    let last = this.#ahead.at(-1) ?? this.#present
    while (this.#ahead.length < steps) {
      last = {
        number: last.number + 1,
        secret: nextDatagramSecret(last.secret),
        senders: new Map(),
      }
      this.#ahead.push(last)
    }
    return this.#ahead[steps - 1] as Epoch
  }

  /**
   * In a group, this is not stored before the first datagram is authenticated, because a stranger
   * can invent any number of senders.
   */
  #derive(epoch: Epoch, sender: number): SenderState {
    const named = this.#isGroup ? sender : undefined
    const keys = new DatagramKeys(this.#suite, epoch.secret, named)
    const state = { keys, window: new ReplayWindow() }
    if (!this.#isGroup) epoch.senders.set(sender, state)
    return state
  }
}

function wipeEpoch({ secret, senders }: Epoch): void {
  wipe(secret)
  for (const { keys } of senders.values()) keys.wipe()
  senders.clear()
}
