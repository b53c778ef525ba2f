// Chooses the workers that train in a round. The choice follows from the seed, the round and their names, so a round
// that is repeated has the same workers, and so has an experiment that is run again.

import { hexEncode, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { Member, Roster } from '../rounds/roster.ts'
import type { ModelPlan } from './model-events.ts'

/** Undefined if all workers train. */
export function sampleOf(
  { members, present }: Roster,
  { sample, parameters }: ModelPlan,
  round: number,
): readonly Member[] | undefined {
  if (sample === undefined) return undefined
  const byName = Map.groupBy(members, ({ name }) => name)
  const rankOf = ({ agent, name }: Member) => {
    const key = name !== undefined && byName.get(name)?.length === 1 ? name : agent
    return hexEncode(sha256(utf8Encode(JSON.stringify([parameters?.seed ?? 0, round, key]))))
  }
  const ranked = new Map(present.map((member) => [rankOf(member), member]))
  const first = [...ranked.keys()].sort().slice(0, sample)
  return first.map((rank) => ranked.get(rank)!)
}
