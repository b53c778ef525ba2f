// Decides which members watch each other. All members are placed on several rings, in a different
// order on each, and their neighbours are the next ones on either side. Both ends compute the same
// result, so one session serves both. An agent has at most two neighbours per ring, however large
// the mesh, and the number of steps to all members grows with its logarithm.
//
// The places are parts of the agent's key, which are uniform unless keys were chosen for their
// place.

import { ringsMax, ringsMin } from './limits.ts'

interface Placed {
  readonly publicKey: Uint8Array
}

export function ringsFor(members: number): number {
  return Math.min(ringsMax, Math.max(ringsMin, Math.ceil(Math.log2(members + 1) / 2) + 1))
}

/** Returns the neighbours of `self` among `others`, each once. */
export function neighboursOf<Member extends Placed>(
  self: Uint8Array,
  others: readonly Member[],
): Member[] {
  const found = new Set<Member>()
  for (let ring = ringsFor(others.length) - 1; ring >= 0; ring -= 1) {
    const own = placeOn(ring, self)
    let [nearest, farthest] = [2 ** 32, -1]
    let [next, previous]: (Member | undefined)[] = []
    for (const other of others) {
      const distance = (placeOn(ring, other.publicKey) - own) >>> 0
      if (distance < nearest) [nearest, next] = [distance, other]
      if (distance > farthest) [farthest, previous] = [distance, other]
    }
    if (next !== undefined) found.add(next)
    if (previous !== undefined) found.add(previous)
  }
  return [...found]
}

export function placeOn(ring: number, key: Uint8Array): number {
  const at = 4 * ring
  const high = ((key[at] ?? 0) << 24) | ((key[at + 1] ?? 0) << 16)
  return (high | ((key[at + 2] ?? 0) << 8) | (key[at + 3] ?? 0)) >>> 0
}
