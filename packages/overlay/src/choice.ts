// Random choices, with the injected random numbers.

import type { Random } from '@myelin/base'

/** Returns a uniform number in [0, 1). */
export function fraction(random: Random): number {
  const [a = 0, b = 0, c = 0, d = 0] = random.fill(new Uint8Array(4))
  return (((a << 24) | (b << 16) | (c << 8) | d) >>> 0) / 2 ** 32
}

/** Returns up to `count` of the items in any order, as a new array. */
export function someOf<Item>(items: readonly Item[], count: number, random: Random): Item[] {
  const rest = [...items]
  const chosen = Math.min(count, rest.length)
  for (let i = 0; i < chosen; i += 1) {
    const j = i + Math.floor(fraction(random) * (rest.length - i))
    const item = rest[j] as Item
    rest[j] = rest[i] as Item
    rest[i] = item
  }
  return rest.slice(0, chosen)
}
