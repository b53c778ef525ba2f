// Who shares masks with whom. Up to 64 members all do (Bonawitz et al. 2017). More of them stand on a
// ring, and each shares masks with the nearest ones on both sides (Bell et al. 2020), so that its work
// grows with the logarithm of their number. The order on the ring follows from the keys of all
// members, so the server does not choose who stands beside whom.

import { compareBytes } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { LearningError } from '../errors.ts'
import { fullGraphMembersMax, sharesMax } from '../limits.ts'
import { quorumOf } from '../quorum.ts'
import { findGraphDegree } from './graph-degree.ts'

/** The members with whom each member shares masks and secrets. */
export interface Neighbourhoods {
  /** How many of the shares of a member restore its secrets. */
  readonly threshold: number
  /** Returns the neighbours of a member, in rising order and without itself. */
  of(member: number): readonly number[]
}

/** What larger groups withstand. `quorumOf` allows no more dropouts than this. */
const risk = { corrupted: 0.2, dropped: 0.33 }

/** Forms the neighbourhoods. `seed` has to depend on what every member has contributed. */
export function formNeighbourhoods(members: number, seed: Uint8Array): Neighbourhoods {
  if (members <= fullGraphMembersMax) {
    const all = Array.from({ length: members }, (_, index) => index)
    return { threshold: quorumOf(members), of: (member) => all.filter((other) => other !== member) }
  }
  const graph = findGraphDegree({ members, ...risk })
  if (graph === undefined || graph.degree >= sharesMax) {
    const message = `${members} members are too many for one aggregation`
    throw new LearningError('LEARNING_OPTION_INVALID', message)
  }
  const ring = ringOf(members, seed)
  const places = new Uint32Array(members)
  for (const [place, member] of ring.entries()) places[member] = place
  return {
    threshold: graph.threshold,
    of: (member) => {
      const place = places[member]!
      const near = Array.from({ length: graph.degree / 2 }, (_, step) => step + 1)
      const at = (steps: number) => ring[(place + steps + members) % members]!
      return near.flatMap((steps) => [at(steps), at(-steps)]).sort((a, b) => a - b)
    },
  }
}

/** Sorting by hash gives each order the same chance. */
function ringOf(members: number, seed: Uint8Array): number[] {
  const keyed = Array.from({ length: members }, (_, member) => {
    return { member, key: sha256(seed, Uint8Array.of(member >> 8, member & 0xff)) }
  })
  return keyed.sort((a, b) => compareBytes(a.key, b.key)).map(({ member }) => member)
}
