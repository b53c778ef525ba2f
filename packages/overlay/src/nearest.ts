// Sorts members when any of them will do.

import type { Random } from '@myelin/base'
import { someOf } from './choice.ts'
import type { Member } from './membership/ports.ts'

/**
 * Sorts members by round trip, as far as it is known. The others are in random order, so that the
 * work is shared.
 */
export function nearestFirst(members: readonly Member[], random: Random): Member[] {
  const wayOf = ({ roundTripMs = Number.POSITIVE_INFINITY }: Member) => roundTripMs
  const shuffled = someOf(members, members.length, random)
  return shuffled.sort((a, b) => (wayOf(a) < wayOf(b) ? -1 : wayOf(a) > wayOf(b) ? 1 : 0))
}
