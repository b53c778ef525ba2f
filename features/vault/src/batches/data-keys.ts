// The data keys of a vault: those who may read it have them. A new one replaces the last when someone
// may no longer read. Names of entries are hidden with the first key, so that they stay the same.

import { ByteWriter, equalBytes, utf8Encode } from '@myelin/base'
import { hmac, sha256 } from '@myelin/crypto'
import { dataKeysMax, nameIdsMax } from '../limits.ts'
import { nameIdBytes } from './content.ts'

export const dataKeyBytes = 32
const nameContext = utf8Encode('myelin vault names')
const batchContext = utf8Encode('myelin vault batch')
const markContext = utf8Encode('myelin vault key')

/** Names a key in a permit, so that members can pass it on, and cannot make one up. */
export function keyMark(epoch: number, key: Uint8Array): Uint8Array {
  return sha256(markContext, new ByteWriter(4 + key.length).u32(epoch).put(key).finish())
}

export class DataKeys {
  readonly #keys = new Map<number, Uint8Array>()
  /** Owners that did not know of each other's revocations have made several keys with one number. */
  readonly #further = new Map<number, readonly Uint8Array[]>()
  /** Two generations. To drop the oldest of so many from one map takes longer than the hash. */
  #names = new Map<string, Uint8Array>()
  #earlierNames = new Map<string, Uint8Array>()
  #nameKey: Uint8Array | undefined
  #epoch = 0

  /** The keys by their numbers, from 1 on. */
  constructor(keys: Iterable<readonly [epoch: number, key: Uint8Array]> = []) {
    for (const [epoch, key] of keys) this.addNamed(epoch, key)
  }

  /** Whether this agent can read the vault. */
  get isEmpty(): boolean {
    return !this.#keys.has(1)
  }

  /** The number of the newest key. */
  get epoch(): number {
    return this.#epoch
  }

  /** Whether the key is here that a permit names by this mark. */
  hasMarked(epoch: number, mark: Uint8Array): boolean {
    return this.#at(epoch).some((key) => equalBytes(keyMark(epoch, key), mark))
  }

  /** Like `add`, for a key that counts beside another one with its number. */
  addNamed(epoch: number, key: Uint8Array): boolean {
    if (epoch === 1 || !this.#keys.has(epoch)) return this.add(epoch, key)
    if (this.#at(epoch).some((known) => equalBytes(known, key))) return false
    this.#further.set(epoch, [...(this.#further.get(epoch) ?? []), key])
    return true
  }

  /** Returns false if a key has this number, or the number is out of range. */
  add(epoch: number, key: Uint8Array): boolean {
    if (this.#keys.has(epoch) || epoch < 1 || epoch > dataKeysMax) return false
    this.#keys.set(epoch, key)
    this.#epoch = Math.max(this.#epoch, epoch)
    return true
  }

  /** Whether this agent can read what is sealed with the key of this number. */
  opens(epoch: number): boolean {
    return !this.isEmpty && this.#keys.has(epoch)
  }

  entries(): readonly (readonly [epoch: number, key: Uint8Array])[] {
    const further = [...this.#further].flatMap(([epoch, keys]) =>
      keys.map((key) => [epoch, key] as const),
    )
    return [...this.#keys, ...further]
  }

  /** Returns undefined if the data key is missing. */
  batchKey(epoch: number, salt: Uint8Array): Uint8Array | undefined {
    const key = this.#keys.get(epoch)
    return key && hmac('sha256', key, batchContext, salt)
  }

  /** The keys with which a batch may be sealed. */
  batchKeys(epoch: number, salt: Uint8Array): readonly Uint8Array[] {
    return this.#at(epoch).map((key) => hmac('sha256', key, batchContext, salt))
  }

  #at(epoch: number): readonly Uint8Array[] {
    const first = this.#keys.get(epoch)
    return first === undefined ? [] : [first, ...(this.#further.get(epoch) ?? [])]
  }

  /** Returns what stands for the name of an entry where carriers can see it. */
  nameOf(key: string): Uint8Array {
    const known = this.#names.get(key)
    if (known !== undefined) return known
    this.#nameKey ??= sha256(nameContext, this.#keys.get(1))
    const name =
      this.#earlierNames.get(key) ??
      hmac('sha256', this.#nameKey, utf8Encode(key)).slice(0, nameIdBytes)
    if (this.#names.size >= nameIdsMax / 2)
      [this.#earlierNames, this.#names] = [this.#names, new Map()]
    this.#names.set(key, name)
    return name
  }
}
