// Evenly distributed numbers, for the times and lengths that HTX draws.

import type { Random } from '@myelin/base'

/** Both ends belong to it. */
export type Span = readonly [least: number, most: number]

/** From 0 to below 1. */
export function drawChance(random: Random): number {
  const bytes = random.fill(new Uint8Array(4))
  return new DataView(bytes.buffer, bytes.byteOffset).getUint32(0) / 2 ** 32
}

export function drawWhole(random: Random, [least, most]: Span): number {
  return least + Math.floor(drawChance(random) * (most - least + 1))
}
