// Encrypts and decrypts records, with one object for each direction. The nonce is the IV xor a
// counter of records (RFC 8446 §5.3), which need not be sent over byte streams. The packet header
// is the associated data. `update` moves the keys forward. A suite with two ciphers has a key for
// each and uses the one that is faster for the length of the record, which the header contains:
// WebAssembly for short records, the processor's AES instructions for long ones.
//
// State for each direction: secret 32, key 32, short key 32, IV 12 and counter 8 bytes. The secret
// is only needed for updates, so a record needs 84 bytes at most. A resting session keeps only
// secret and counter, which are 80 bytes for both directions, and derives the keys again.

import { pooledBytes } from '@myelin/base'
import { type Aead, aead, forgetAeadKeys, sealApart, wipe } from '@myelin/crypto'
import { packetFlags, packetHeaderBytes, writePacketHeader } from '@myelin/wire'
import { SessionError } from '../errors.ts'
import { recordBytesMax } from '../limits.ts'
import { needsScheme, type RecordScheme, type SuiteName, suiteCiphers } from '../negotiation.ts'
import { KeySlots } from './key-slots.ts'
import { plainRecords } from './plain-records.ts'
import {
  ivBytes,
  keyBytes,
  nextSecret,
  recordIv,
  recordKey,
  secretBytes,
  shortRecordKey,
  writeNonce,
} from './traffic-secrets.ts'

export const tagBytes = 16
/** The difference between the sizes of a record on the wire and its plaintext. */
export const sealedOverheadBytes = packetHeaderBytes + tagBytes
/** Size of a full record on the wire. */
export const sealedRecordBytesMax = recordBytesMax + sealedOverheadBytes

/** The longest plaintext for which a suite with two ciphers uses the one for short records. */
export const shortRecordBytesMax = 2048

/** secret ‖ key ‖ short key ‖ iv. */
const [keyAt, shortKeyAt, ivAt] = [
  secretBytes,
  secretBytes + keyBytes,
  secretBytes + 2 * keyBytes,
] as const
/** There is one slot for each direction of a session that is awake. */
export const directionSlots: KeySlots = new KeySlots(ivAt + ivBytes)
/** The nonce of the current record of any session. Encryption is synchronous, so one is enough. */
const nonce = new Uint8Array(ivBytes)

type RecordCipher = Aead<string>
/** A suite, or its scheme if it has one. */
export type RecordSuite = SuiteName | RecordScheme

class DirectionKeys {
  readonly scheme: RecordScheme | undefined
  readonly #long: RecordCipher
  readonly #short: RecordCipher
  readonly #slotNumber = directionSlots.take()
  #slot: Uint8Array
  #key: Uint8Array
  #shortKey: Uint8Array
  #counter: number
  /** Whether the key for long records exists. Quiet sessions, which only ping, never need it. */
  #hasKey = false
  #isWiped = false

  constructor(suite: RecordSuite, secret: Uint8Array, counter: number) {
    const [short, long] = ciphersOf(suite)
    this.scheme = typeof suite === 'string' ? undefined : suite
    this.#long = long
    this.#short = short
    this.#counter = counter
    this.#slot = directionSlots.at(this.#slotNumber)
    this.#key = this.#slot.subarray(keyAt, shortKeyAt)
    this.#shortKey = short === long ? this.#key : this.#slot.subarray(shortKeyAt, ivAt)
    this.#fill(secret)
  }

  /** Chooses the cipher by the length of the plaintext. */
  aead(bytes: number): RecordCipher {
    return bytes > shortRecordBytesMax ? this.#long : this.#short
  }

  key(bytes: number): Uint8Array {
    if (bytes <= shortRecordBytesMax) return this.#shortKey
    if (!this.#hasKey) this.#makeKey()
    return this.#key
  }

  /** Returns the nonce of the next record, which is valid until the next call. */
  advance(): Uint8Array {
    this.#counter += 1
    return this.nonceOf(this.#counter - 1)
  }

  nonceOf(record: number): Uint8Array {
    writeNonce(nonce, this.#slot, ivAt, record)
    return nonce
  }

  get counter(): number {
    return this.#counter
  }

  update(): void {
    const next = nextSecret(this.#slot.subarray(0, secretBytes), this.scheme?.expand)
    forgetAeadKeys()
    this.#slot.fill(0)
    this.#fill(next)
    this.#counter = 0
  }

  /**
   * Writes the secret, from which the keys can be derived again, to `target`, and returns the
   * number of records.
   */
  rest(target: Uint8Array): number {
    target.set(this.#slot.subarray(0, secretBytes))
    this.wipe()
    return this.#counter
  }

  wipe(): void {
    if (this.#isWiped) return
    this.#isWiped = true
    this.#hasKey = true
    forgetAeadKeys()
    wipe(nonce)
    directionSlots.give(this.#slotNumber)
    // The slot will be used by another session, so later calls get zeros.
    this.#slot = new Uint8Array(ivAt + ivBytes)
    this.#key = this.#slot.subarray(keyAt, shortKeyAt)
    this.#shortKey = this.#key
  }

  /** Derives the keys and wipes `secret`. */
  #fill(secret: Uint8Array): void {
    this.#slot.set(secret)
    this.#hasKey = false
    if (this.#shortKey === this.#key) this.#makeKey()
    else this.#put(shortRecordKey(secret), shortKeyAt)
    this.#put(recordIv(secret, this.scheme?.expand), ivAt)
    wipe(secret)
  }

  #makeKey(): void {
    this.#put(recordKey(this.#slot.subarray(0, secretBytes), this.scheme?.expand), keyAt)
    this.#hasKey = true
  }

  #put(bytes: Uint8Array, at: number): void {
    this.#slot.set(bytes, at)
    wipe(bytes)
  }
}

/** Returns the ciphers for short records and for long ones. They are one object if they are the same. */
function ciphersOf(suite: RecordSuite): readonly [RecordCipher, RecordCipher] {
  if (typeof suite !== 'string') return [suite.cipher, suite.cipher]
  if (suite === 'none') return [plainRecords, plainRecords]
  if (needsScheme(suite)) {
    const message = `the suite ${suite} needs its scheme; pass agreement.scheme`
    throw new SessionError('SESSION_OPTION', message, { kind: 'usage' })
  }
  const [short, long] = suiteCiphers[suite]
  const cipher = aead(long)
  return [short === long ? cipher : aead(short), cipher]
}

export class RecordSealer implements Disposable {
  readonly #keys: DirectionKeys

  /** Takes ownership of `secret`, with which `records` were encrypted already. */
  constructor(suite: RecordSuite, secret: Uint8Array, records = 0) {
    this.#keys = new DirectionKeys(suite, secret, records)
  }

  /** False for the suite `none`. */
  get encrypts(): boolean {
    return this.#keys.aead(0) !== plainRecords
  }

  /** Whether the same input gives the same record, which a cipher of the program need not do. */
  get canRepeat(): boolean {
    return this.encrypts && this.#keys.scheme?.suite !== 'own'
  }

  /** The records that the present key has encrypted. */
  get records(): number {
    return this.#keys.counter
  }

  /** Returns one packet in `target` or new memory: header ‖ ciphertext ‖ tag. */
  seal(plaintext: Uint8Array, isCompressed: boolean, target?: Uint8Array): Uint8Array {
    return this.#seal(plaintext, isCompressed, this.#keys.advance(), target)
  }

  /**
   * Uses the nonce of an earlier record. The result must not leave the process unless its tag is that
   * of the earlier one, which `RepeatableRecord` checks.
   */
  sealAgain(plaintext: Uint8Array, record: number, target: Uint8Array): Uint8Array {
    return this.#seal(plaintext, false, this.#keys.nonceOf(record), target)
  }

  #seal(
    plaintext: Uint8Array,
    isCompressed: boolean,
    recordNonce: Uint8Array,
    target: Uint8Array | undefined,
  ): Uint8Array {
    const sealedBytes = plaintext.length + tagBytes
    const packetBytes = packetHeaderBytes + sealedBytes
    const packet = target?.subarray(0, packetBytes) ?? pooledBytes(packetBytes)
    writePacketHeader(packet, 0, flagsOf(isCompressed), sealedBytes)
    const keys = this.#keys
    const { length } = plaintext
    keys
      .aead(length)
      .sealInto(
        keys.key(length),
        recordNonce,
        plaintext,
        packet.subarray(0, packetHeaderBytes),
        packet,
        packetHeaderBytes,
      )
    return packet
  }

  /**
   * Returns the same packet in three pieces, each in its own memory. Use this for large records,
   * for which `seal` would allocate and copy as much as the cipher has just written.
   */
  sealParts(plaintext: Uint8Array, isCompressed: boolean): readonly Uint8Array[] {
    if (this.#keys.scheme?.suite === 'own') return [this.seal(plaintext, isCompressed)]
    const header = new Uint8Array(packetHeaderBytes)
    writePacketHeader(header, 0, flagsOf(isCompressed), plaintext.length + tagBytes)
    const keys = this.#keys
    const { length } = plaintext
    const cipher = keys.aead(length)
    if (cipher.name === 'none') return [header, plaintext.slice(), new Uint8Array(tagBytes)]
    return [
      header,
      ...sealApart(cipher as Aead, keys.key(length), keys.advance(), plaintext, header),
    ]
  }

  /** Moves to the next key and wipes the old one. */
  update(): void {
    this.#keys.update()
  }

  /**
   * Leaves the secret in `target` and wipes everything else. Returns the number of records that it
   * has encrypted.
   */
  rest(target: Uint8Array): number {
    return this.#keys.rest(target)
  }

  [Symbol.dispose](): void {
    this.#keys.wipe()
  }
}

function flagsOf(isCompressed: boolean): number {
  return packetFlags.encrypted | (isCompressed ? packetFlags.compressed : 0)
}

export class RecordOpener implements Disposable {
  readonly #keys: DirectionKeys

  /** Takes ownership of `secret`, with which `records` were encrypted already. */
  constructor(suite: RecordSuite, secret: Uint8Array, records = 0) {
    this.#keys = new DirectionKeys(suite, secret, records)
  }

  /**
   * Returns undefined if this is not the next record of the session, unchanged. Nothing may be
   * decrypted after that.
   */
  open(header: Uint8Array, sealed: Uint8Array): Uint8Array | undefined {
    if (sealed.length < tagBytes) return undefined
    const keys = this.#keys
    const length = sealed.length - tagBytes
    return keys.aead(length).open(keys.key(length), keys.advance(), sealed, header)
  }

  update(): void {
    this.#keys.update()
  }

  /**
   * Leaves the secret in `target` and wipes everything else. Returns the number of records that it
   * has encrypted.
   */
  rest(target: Uint8Array): number {
    return this.#keys.rest(target)
  }

  [Symbol.dispose](): void {
    this.#keys.wipe()
  }
}
