// One session with one token: it finds, creates, lists and removes keys, and signs. Every call
// blocks. Private keys are created with CKA_SENSITIVE and without CKA_EXTRACTABLE, so no call can
// read them, wrapped or not.

import { hexEncode, utf8Decode, utf8Encode } from '@myelin/base'
import { algorithmMissing, KeystoreError, keyExists, keyGone } from '../errors.ts'
import { attributeBytesMax, keysMax, tokenMessageBytesMax } from '../limits.ts'
import { type Cryptoki, CryptokiFault, type Template } from './cryptoki.ts'
import {
  ck,
  type DescribedKey,
  describeKey,
  isTokenAlgorithm,
  keyKinds,
  type TokenAlgorithm,
  tokenAlgorithms,
} from './key-kinds.ts'
import { mechanismsOf, openSession, openSlot, type TokenChoice } from './token-slot.ts'

/** From pkcs11t.h: the answers of `C_GetAttributeValue` for an attribute that is not available. */
const absent: readonly number[] = [0x11, 0x12]

export interface TokenKey extends DescribedKey {
  readonly label: string
  /** CKA_ID in hexadecimal. It distinguishes a key from a later one with the same label. */
  readonly id: string
}

const smallBytes = 16_384

export class Token {
  readonly #cryptoki: Cryptoki
  readonly #session: bigint
  /** Private keys that have signed, by label and id. */
  readonly #handles = new Map<string, bigint>()
  readonly algorithms: readonly TokenAlgorithm[]

  private constructor(cryptoki: Cryptoki, slot: bigint, session: bigint) {
    this.#cryptoki = cryptoki
    this.#session = session
    const offered = mechanismsOf(cryptoki, slot)
    this.algorithms = tokenAlgorithms.filter(
      (name) => offered.has(keyKinds[name].sign) && offered.has(keyKinds[name].generate),
    )
  }

  /** Opens a session and logs in. Wipes `pin`. */
  static open(cryptoki: Cryptoki, choice: TokenChoice, pin: Uint8Array): Token {
    try {
      const slot = openSlot(cryptoki, choice)
      return new Token(cryptoki, slot, openSession(cryptoki, slot, pin))
    } finally {
      pin.fill(0)
    }
  }

  close(): void {
    this.#handles.clear()
    this.#cryptoki.call('C_CloseSession', this.#session)
  }

  find(label: string): TokenKey | undefined {
    const [key, other] = this.#keys([[ck.label, utf8Encode(label)]])
    if (other === undefined) return key
    const message = `the token has several keys named "${label}"; rename or remove all but one`
    throw new KeystoreError('KEYSTORE_REFUSED', message, { kind: 'usage' })
  }

  list(): readonly TokenKey[] {
    return this.#keys([])
  }

  generate(label: string, algorithm: string, id: Uint8Array): TokenKey {
    if (!isTokenAlgorithm(algorithm) || !this.algorithms.includes(algorithm))
      throw algorithmMissing(algorithm, this.algorithms)
    const name = utf8Encode(label)
    // This includes objects of any kind, because a certificate or foreign key with this name could
    // be mistaken for it.
    if (this.#search([[ck.label, name]], 1).length > 0) throw keyExists(label)
    const kind = keyKinds[algorithm]
    for (const [i, parameters] of kind.parameters.entries()) {
      try {
        this.#generatePair(kind.generate, parameters, name, id)
        break
      } catch (error) {
        if (i === kind.parameters.length - 1) throw error
      }
    }
    const made = this.find(label)
    if (made?.algorithm === algorithm) return made
    const message = 'the token created a key that cannot be read; check the module'
    throw new KeystoreError('KEYSTORE_ANSWER', message)
  }

  sign({ label, id, algorithm }: TokenKey, message: Uint8Array): Uint8Array {
    const kind = keyKinds[algorithm]
    const input = kind.input(message)
    if (input.length > tokenMessageBytesMax) {
      const text = `a token can sign at most ${tokenMessageBytesMax} bytes with Ed25519`
      throw new KeystoreError('KEYSTORE_REFUSED', text, { kind: 'usage' })
    }
    const key = this.#privateKey(label, id)
    const signature = this.#cryptoki.withMemory(input.length + 2048, (memory) => {
      const data = memory.put(input)
      const target = memory.room(kind.signatureBytesMax)
      const length = memory.putUlong(kind.signatureBytesMax)
      const mechanism = memory.putMechanism(kind.sign)
      this.#cryptoki.call('C_SignInit', this.#session, mechanism.address, key)
      const { address } = target
      this.#cryptoki.call(
        'C_Sign',
        this.#session,
        data.address,
        data.bytes,
        address,
        length.address,
      )
      return memory.bytesAt(target, Number(memory.ulongAt(length)))
    })
    return kind.encode(signature)
  }

  /** Removes both parts of a key. Returns false if there was none. */
  remove(label: string): boolean {
    const found = this.#search([[ck.label, utf8Encode(label)]], keysMax).filter((object) => {
      const kind = this.#number(object, ck.class)
      return kind === ck.privateKeyClass || kind === ck.publicKeyClass
    })
    for (const object of found) this.#cryptoki.call('C_DestroyObject', this.#session, object)
    this.#handles.clear()
    return found.length > 0
  }

  #generatePair(mechanism: number, kind: Template, name: Uint8Array, id: Uint8Array): void {
    const both: Template = [
      [ck.token, true],
      [ck.label, name],
      [ck.id, id],
    ]
    const publicHalf: Template = [...both, [ck.verify, true], ...kind]
    const privateHalf: Template = [
      ...both,
      [ck.private, true],
      [ck.sensitive, true],
      [ck.extractable, false],
      [ck.sign, true],
    ]
    this.#cryptoki.withMemory(smallBytes, (memory) => {
      this.#cryptoki.call(
        'C_GenerateKeyPair',
        this.#session,
        memory.putMechanism(mechanism).address,
        memory.putTemplate(publicHalf).address,
        publicHalf.length,
        memory.putTemplate(privateHalf).address,
        privateHalf.length,
        memory.room(8).address,
        memory.room(8).address,
      )
    })
  }

  /** Returns the private keys that have a readable public part. */
  #keys(filter: Template): TokenKey[] {
    const halves = this.#search([[ck.class, ck.publicKeyClass], ...filter], keysMax)
    const isPrivate = new Set(
      this.#search([[ck.class, ck.privateKeyClass], ...filter], keysMax).map((object) =>
        this.#nameOf(object),
      ),
    )
    const keys: TokenKey[] = []
    for (const object of halves) {
      if (!isPrivate.has(this.#nameOf(object))) continue
      const described = describeKey({
        keyType: this.#number(object, ck.keyType),
        attribute: (type) => this.#attribute(object, type),
      })
      if (described === undefined) continue
      const label = utf8Decode(this.#attribute(object, ck.label) ?? new Uint8Array(0)) ?? ''
      keys.push({ ...described, label, id: hexEncode(this.#attribute(object, ck.id) ?? none) })
    }
    return keys
  }

  #nameOf(object: bigint): string {
    const [label, id] = [ck.label, ck.id].map((type) => this.#attribute(object, type) ?? none)
    return `${hexEncode(label as Uint8Array)}/${hexEncode(id as Uint8Array)}`
  }

  #privateKey(label: string, id: string): bigint {
    const name = `${label}/${id}`
    const known = this.#handles.get(name)
    if (known !== undefined) return known
    const named: Template = [
      [ck.class, ck.privateKeyClass],
      [ck.label, utf8Encode(label)],
    ]
    const found = this.#search(named, keysMax).find(
      (object) => hexEncode(this.#attribute(object, ck.id) ?? none) === id,
    )
    if (found === undefined) throw keyGone(label)
    this.#handles.set(name, found)
    return found
  }

  #search(filter: Template, most: number): bigint[] {
    return this.#cryptoki.withMemory(smallBytes + most * 8, (memory) => {
      const template = memory.putTemplate(filter)
      this.#cryptoki.call('C_FindObjectsInit', this.#session, template.address, filter.length)
      try {
        const handles = memory.room(most * 8)
        const count = memory.room(8)
        const { address } = handles
        this.#cryptoki.call('C_FindObjects', this.#session, address, most, count.address)
        return memory.ulongsAt(handles, memory.ulongAt(count))
      } finally {
        this.#cryptoki.call('C_FindObjectsFinal', this.#session)
      }
    })
  }

  #number(object: bigint, type: number): number {
    const bytes = this.#attribute(object, type)
    return bytes?.length === 8 ? Number(new BigUint64Array(bytes.buffer)[0]) : -1
  }

  /** Returns undefined if the object does not have the attribute or does not reveal it. */
  #attribute(object: bigint, type: number): Uint8Array | undefined {
    return this.#cryptoki.withMemory(attributeBytesMax + 64, (memory) => {
      const value = memory.room(attributeBytesMax)
      const template = memory.room(24)
      memory.setUlong(template, 0, BigInt(type))
      memory.setUlong(template, 1, value.address)
      memory.setUlong(template, 2, BigInt(value.bytes))
      try {
        this.#cryptoki.call('C_GetAttributeValue', this.#session, object, template.address, 1)
      } catch (error) {
        if (error instanceof CryptokiFault && absent.includes(error.returned)) return undefined
        throw error
      }
      return memory.bytesAt(value, Number(memory.ulongAt(template, 2)))
    })
  }
}

const none = new Uint8Array(0)
