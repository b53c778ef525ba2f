// Which permits count in a vault with several owners. The result depends only on the set of permits, so
// all copies that have the same ones agree.
//
// The removal of an owner names those of its permits that stay; the others are void, whatever their
// date. Of two owners that remove each other, the one that became an owner first remains. An owner that
// resigns cannot take that back, but if all owners resign concurrently, the last one remains.

import { hexEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { isOwning, type SignedPermit } from './permits.ts'

/** `all` is sorted by version, and so is the result. */
export function validPermits(
  all: readonly SignedPermit[],
  founder: AgentId,
): readonly SignedPermit[] {
  for (let left = all; ; ) {
    const valid = afterRemovals(left, founder)
    const overruled = new Set(valid.filter((permit) => isOverruled(permit, valid)))
    if (overruled.size > 0) {
      // They must neither admit the permits of their agent nor void them.
      left = left.filter((permit) => !overruled.has(permit))
      continue
    }
    const last = valid.findLast(({ by, agent, keeps }) => by === agent && keeps !== undefined)
    if (last === undefined || hasOwner(valid, founder)) return valid
    left = left.filter((permit) => permit !== last)
  }
}

function hasOwner(valid: readonly SignedPermit[], founder: AgentId): boolean {
  const effective = valid.filter(({ agent, after }) => agent !== founder || after !== undefined)
  const last = new Map(effective.map((permit) => [permit.agent, permit]))
  return !last.has(founder) || [...last.values()].some(isOwning)
}

function afterRemovals(all: readonly SignedPermit[], founder: AgentId): readonly SignedPermit[] {
  const removals: SignedPermit[] = []
  for (;;) {
    const { valid, ranks, open } = authorised(all, founder, removals)
    const rankOf = ({ by, agent }: SignedPermit) => (by === agent ? -1 : (ranks.get(by) ?? 0))
    const [next] = open.sort((a, b) => rankOf(a) - rankOf(b))
    if (next === undefined) return valid
    removals.push(next)
  }
}

/** The permits that `removals` leave, the seniority of the owners, and the removals that are not among these. */
function authorised(
  all: readonly SignedPermit[],
  founder: AgentId,
  removals: readonly SignedPermit[],
) {
  const ranks = new Map([[founder, 0]])
  /** The versions of the permits that have made each agent an owner. */
  const grants = new Map([[founder, [0]]])
  const [valid, open]: [SignedPermit[], SignedPermit[]] = [[], []]
  for (const permit of all) {
    const { by, agent, version } = permit
    const since = grants.get(by)?.findLast((granted) => granted < version)
    const voids = (removal: SignedPermit) =>
      removal.agent === by &&
      removal.version >= (since ?? 0) &&
      !removal.keeps?.some((kept) => hexEncode(kept) === permit.name)
    const isSettled = removals.includes(permit)
    if (!isSettled && (since === undefined || removals.some(voids))) continue
    valid.push(permit)
    if (isOwning(permit)) {
      if (!ranks.has(agent)) ranks.set(agent, ranks.size)
      // An owner that names itself gains nothing, least of all a later date.
      if (agent !== by) grants.set(agent, [...(grants.get(agent) ?? []), version])
    } else if (!isSettled && ranks.has(agent) && permit.after !== undefined) open.push(permit)
  }
  return { valid, ranks, open }
}

/** A revocation, or the removal of an owner, also ends what another owner has granted without knowing of it. */
function isOverruled(permit: SignedPermit, valid: readonly SignedPermit[]): boolean {
  const { agent, version, after, rules } = permit
  if (after === undefined || rules.length === 0) return false
  const ends = (other: SignedPermit) =>
    other.rules.length === 0 || (other.keeps !== undefined && isOwning(permit))
  return valid.some(
    (other) =>
      other.agent === agent &&
      other.version <= version &&
      ends(other) &&
      !after.includes(other.version),
  )
}
