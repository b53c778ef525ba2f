// A robust rule compares updates, which masks hide. So the workers form small groups, each with a masked sum of its own,
// and the rule compares those sums. The same workers always form the same groups: from sums of similar updates in
// changing groups, a coordinator could compute single ones (So et al. 2023, "Securing Secure Aggregation").

import { aggregationMembersMin } from '../limits.ts'
import { type RobustRule, updatesMin } from './rules.ts'

/** The fewest workers of a masked round. With a rule, they form enough groups for one to be wrong. */
export function maskedWorkersMin(rule: RobustRule | undefined): number {
  return aggregationMembersMin * (rule === undefined ? 1 : updatesMin(rule, 1))
}

/** Without a rule, all workers are one group. */
export function groupsOf<Id extends string>(
  workers: readonly Id[],
  rule: RobustRule | undefined,
): (readonly Id[])[] {
  if (rule === undefined) return [workers]
  const [sorted, count] = [workers.toSorted(), groupCount(workers.length)]
  return Array.from({ length: count }, (_, group) => sorted.filter((_, at) => at % count === group))
}

/** The members of the largest group that so many workers form. */
export function groupSize(workers: number, rule: RobustRule | undefined): number {
  return rule === undefined ? workers : Math.ceil(workers / groupCount(workers))
}

/**
 * Whether a round can go on with the `usable` sums of its groups. A `spoiled` sum is impossible, and so is one of those
 * that the rule is meant to withstand. A group that has lost a member tells nothing about the others.
 */
export function areEnoughSums(
  { groups, usable, spoiled }: Readonly<Record<'groups' | 'usable' | 'spoiled', number>>,
  rule: RobustRule | undefined,
): boolean {
  return 2 * usable > groups && (rule === undefined || usable + spoiled >= updatesMin(rule, 1))
}

/**
 * Runs the sum of each group. None is unmasked until `mayOpen` finds enough groups ready for the round. Otherwise the round is
 * repeated in other groups, and the difference between two sums could be the update of one worker.
 */
export function sumGroups<Group, Sum>(
  groups: readonly Group[],
  rule: RobustRule | undefined,
  sumOf: (group: Group, mayOpen: () => Promise<boolean>) => Promise<Sum>,
): Promise<Sum[]> {
  const decided = Promise.withResolvers<boolean>()
  const undecided = new Set(groups.keys())
  let usable = 0
  const arrive = (at: number, isReady: boolean) => {
    if (undecided.delete(at) && isReady) usable += 1
    if (areEnoughSums({ groups: groups.length, usable, spoiled: 0 }, rule)) decided.resolve(true)
    else if (undecided.size === 0) decided.resolve(false)
    return decided.promise
  }
  return Promise.all(
    groups.map((group, at) =>
      sumOf(group, () => arrive(at, true)).finally(() => void arrive(at, false)),
    ),
  )
}

/** How many groups so many workers form for a rule. */
export function groupCount(workers: number): number {
  return Math.max(1, Math.floor(workers / aggregationMembersMin))
}
