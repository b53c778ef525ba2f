// The time in a descriptor. The exact one would tell when the host of the domain started, which every member announces.
// It still has to rise, because members keep the descriptor with the latest time. Pure.

import { assert, ByteWriter } from '@myelin/base'
import { blake3DeriveKey } from '@myelin/crypto/blake3'
import { periodOverlapMs } from './limits.ts'

/** A domain publishes at least once in each slot, counted from 1970, so the slot says nothing about it. */
const slotMs = 1_200_000
/** Time passes this many times slower within a slot, which leaves room for a secret offset. */
const slowdown = 16
const context = 'myelin 2026 dark time of a descriptor'

assert(
  2 * slotMs + 600_000 < periodOverlapMs,
  'a member whose clock is ten minutes behind must take it',
)

export function slotAt(wallMs: number): number {
  return Math.floor(wallMs / slotMs)
}

/**
 * Returns a time in the next slot, so it is above the exact times that earlier versions have published.
 * `seed` is the private key of the domain, and `lastMs` the result before.
 */
export function descriptorTime(seed: Uint8Array, wallMs: number, lastMs = 0): number {
  const slot = slotAt(wallMs)
  const secret = blake3DeriveKey(context, new ByteWriter().put(seed).u53(slot).finish())
  const drawn = new DataView(secret.buffer, secret.byteOffset).getUint32(0)
  const offsetMs = drawn % (slotMs - slotMs / slowdown)
  const madeMs = (slot + 1) * slotMs + offsetMs + Math.floor((wallMs % slotMs) / slowdown)
  // After a larger step back of the clocks, members drop the last descriptor themselves.
  return lastMs - wallMs < periodOverlapMs ? Math.max(madeMs, lastMs + 1) : madeMs
}
