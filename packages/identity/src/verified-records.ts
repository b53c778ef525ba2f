// Remembers the digests of peer records and certificates whose signature was verified. Verifying
// takes ten times as long as the digest, and a peer sends its record in each handshake. The digest
// covers the whole record with its signature, so the result stays true. Whether the record is valid
// at the moment and its agent trusted is checked separately each time.

import { latin1Decode, RecentMap } from '@myelin/base'
import { sha256 } from '@myelin/crypto'

export class VerifiedRecords {
  /** Digests as latin1 strings. */
  readonly #digests: RecentMap<string, true>

  constructor(capacity: number) {
    this.#digests = new RecentMap(capacity)
  }

  get size(): number {
    return this.#digests.size
  }

  /** Returns true if `verify` returns true now, or did so earlier for the same bytes. */
  check(encoded: Uint8Array, verify: () => boolean): boolean {
    const digest = latin1Decode(sha256(encoded))
    if (this.#digests.get(digest)) return true
    if (!verify()) return false
    this.#digests.set(digest, true)
    return true
  }
}
