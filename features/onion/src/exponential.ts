// Random times that tell nothing about each other.

import type { Random } from '@myelin/base'

export function exponential(mean: number, random: Random): number {
  return exponentialFrom(mean, random.fill(new Uint8Array(4)))
}

/** The time that four random bytes stand for: up to 22 times the mean. */
export function exponentialFrom(mean: number, bytes: Uint8Array): number {
  const drawn = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0)
  return -Math.log((drawn + 1) / 2 ** 32) * mean
}
