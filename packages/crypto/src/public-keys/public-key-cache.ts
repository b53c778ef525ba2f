// Keeps imported public keys. The least recently used one is removed first. Importing takes a tenth
// of the time of a verification for Ed25519 and about half of it for ML-DSA, and a swarm verifies
// with the same few keys again and again.

import { latin1Decode, RecentMap } from '@myelin/base'
import { createPublicKey, type KeyObject } from '#platform'

export type CachedKeyType = 'ed25519' | 'ml-dsa-44' | 'ml-dsa-65' | 'ml-dsa-87'

export class PublicKeyCache {
  readonly #type: CachedKeyType
  /** By the key's bytes as a latin1 string. */
  readonly #keys: RecentMap<string, KeyObject>

  constructor(type: CachedKeyType, capacity: number) {
    this.#type = type
    this.#keys = new RecentMap(capacity)
  }

  get size(): number {
    return this.#keys.size
  }

  /** Returns the key object, or undefined if OpenSSL refuses the bytes. Check the length before. */
  get(publicKey: Uint8Array): KeyObject | undefined {
    const name = latin1Decode(publicKey)
    const known = this.#keys.get(name)
    if (known !== undefined) return known
    const imported = importKey(this.#type, publicKey)
    if (imported !== undefined) this.#keys.set(name, imported)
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
