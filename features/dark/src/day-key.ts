// Keys that change each day and can be computed from the key of a dark domain, but not the other way round.
// Agents that keep a descriptor see only the key of the day, so they can check who signed it, and learn
// neither the name of the domain nor whether it was there yesterday.

import { ByteWriter } from '@myelin/base'
import { blake3DeriveKey } from '@myelin/crypto/blake3'
import { BlindedKey, blindPublicKey } from '@myelin/crypto/blinding'
import { periodMs, periodOverlapMs } from './limits.ts'

const context = 'myelin 2026 dark key of the day'

/** The number of the day at a time. */
export function periodAt(wallMs: number): number {
  return Math.floor(wallMs / periodMs)
}

/** The days for which a domain has a descriptor now, today's first. */
export function periodsAround(wallMs: number): readonly number[] {
  const near = [0, -periodOverlapMs, periodOverlapMs].map((ms) => periodAt(wallMs + ms))
  return [...new Set(near)]
}

/** Returns the public key of a domain on a day. */
export function dayKeyOf(publicKey: Uint8Array, period: number): Uint8Array {
  return blindPublicKey(publicKey, factorOf(publicKey, period))
}

/** Returns the key with which the domain signs on that day. `seed` still belongs to the caller. */
export function openDayKey(seed: Uint8Array, publicKey: Uint8Array, period: number): BlindedKey {
  return BlindedKey.fromSeed(seed, factorOf(publicKey, period))
}

function factorOf(publicKey: Uint8Array, period: number): Uint8Array {
  return blake3DeriveKey(context, new ByteWriter().put(publicKey).u32(period).finish())
}
