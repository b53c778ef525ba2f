// Keeps imported public keys. The least recently used one is removed first. Importing takes a tenth
// of the time of a verification for Ed25519 and about half of it for ML-DSA, and a swarm verifies
// with the same few keys again and again.

import { latin1Decode } from '@myelin/base'
import { createPublicKey, type KeyObject } from '#platform'

export type CachedKeyType = 'ed25519' | 'ml-dsa-44' | 'ml-dsa-65' | 'ml-dsa-87'

export class PublicKeyCache {
  readonly #type: CachedKeyType
  readonly #capacity: number
  /** By the key's bytes as a latin1 string. A Map iterates in the order of insertion. */
  readonly #keys = new Map<string, KeyObject>()

  constructor(type: CachedKeyType, capacity: number) {
    this.#type = type
    this.#capacity = capacity
  }

  get size(): number {
    return this.#keys.size
  }

  /** Returns the key object, or undefined if OpenSSL refuses the bytes. Check the length before. */
  get(publicKey: Uint8Array): KeyObject | undefined {
    const name = latin1Decode(publicKey)
    const known = this.#keys.get(name)
    if (known !== undefined) {
      this.#keys.delete(name)
      this.#keys.set(name, known)
      return known
    }
    const imported = importKey(this.#type, publicKey)
    if (imported === undefined) return undefined
    if (this.#keys.size >= this.#capacity) {
      const [oldest] = this.#keys.keys()
      if (oldest !== undefined) this.#keys.delete(oldest)
    }
    this.#keys.set(name, imported)
    return imported
  }
}

/** Returns undefined if OpenSSL refuses the bytes. */
export function importKey(type: CachedKeyType, key: Uint8Array): KeyObject | undefined {
  try {
    return createPublicKey({ key, format: 'raw-public', asymmetricKeyType: type })
  } catch {
    return undefined
  }
}
