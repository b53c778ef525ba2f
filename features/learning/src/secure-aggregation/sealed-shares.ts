// Encrypts the two shares that a member gives a neighbour, so that the server can carry them without
// reading them: one of its mask key, and one of the seed of its own mask.

import { concatBytes } from '@myelin/base'
import { chacha20Poly1305, hkdf, wipe, type X25519KeyPair, x25519Bytes } from '@myelin/crypto'
import type { Roster } from './roster.ts'

/** The shares of one member, as a neighbour keeps them. */
export interface SharePair {
  /** Restores its mask key, and with it the masks that it has in common with others. */
  readonly maskKey: Uint8Array
  /** Restores the seed of its own mask. */
  readonly ownSeed: Uint8Array
}

/** Each key encrypts one message, so the nonce never changes. */
const nonce = new Uint8Array(chacha20Poly1305.nonceBytes)
const info = new TextEncoder().encode('myelin secure aggregation 1 shares')

/** Names the way that a pair of shares takes. */
export interface ShareWay {
  readonly roster: Roster
  readonly from: number
  readonly to: number
}

/** Encrypts shares for `way.to`. `own` is the channel key of `way.from`. */
export function sealShares(own: X25519KeyPair, way: ShareWay, pair: SharePair): Uint8Array {
  const key = channelKey(own, way, way.to)
  const plain = concatBytes(pair.maskKey, pair.ownSeed)
  const sealed = chacha20Poly1305.seal(key, nonce, plain, way.roster.session)
  wipe(key)
  wipe(plain)
  return sealed
}

/** Decrypts shares of `way.from`; undefined if they were changed or are for somebody else. */
export function openShares(
  own: X25519KeyPair,
  way: ShareWay,
  sealed: Uint8Array,
): SharePair | undefined {
  const key = channelKey(own, way, way.from)
  const plain = chacha20Poly1305.open(key, nonce, sealed, way.roster.session)
  wipe(key)
  if (plain?.length !== 2 * x25519Bytes) return undefined
  return { maskKey: plain.subarray(0, x25519Bytes), ownSeed: plain.subarray(x25519Bytes) }
}

/** Both directions of a pair have keys of their own. */
function channelKey(own: X25519KeyPair, { roster, from, to }: ShareWay, peer: number): Uint8Array {
  const { members, session } = roster
  // The roster holds only keys with which `agree` succeeds.
  const shared = own.agree(members[peer]!.channelKey)!
  const way = concatBytes(info, members[from]!.publicKey, members[to]!.publicKey)
  const key = hkdf('sha256', shared, session, way, chacha20Poly1305.keyBytes)
  wipe(shared)
  return key
}
