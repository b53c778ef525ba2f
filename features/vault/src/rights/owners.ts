// Which permits count in a vault with several owners. All copies that have the same ones agree, unless an
// agent has forged its own resignation: of what ends its ownership, a copy then believes what came first.
//
// The removal of an owner names those of its permits that stay; the others are void, whatever their
// date. Of two owners that remove each other, the one that became an owner first remains. An owner that
// resigns cannot take that back, but if all owners resign concurrently, the last one remains.

import { hexEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { SignedPermit } from './permits.ts'
import { isOwning } from './rules.ts'

type Earlier = (one: SignedPermit, other: SignedPermit) => boolean

/** `all` is sorted by version, and so is the result. */
export function validPermits(
  all: readonly SignedPermit[],
  founder: AgentId,
  arrived: readonly SignedPermit[],
): readonly SignedPermit[] {
  const order = new Map(arrived.map((permit, i) => [permit, i]))
  const isEarlier: Earlier = (a, b) => (order.get(a) ?? 0) < (order.get(b) ?? 0)
  for (let left = all; ; ) {
    const valid = afterRemovals(left, founder, isEarlier)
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

function afterRemovals(
  all: readonly SignedPermit[],
  founder: AgentId,
  isEarlier: Earlier,
): readonly SignedPermit[] {
  const removals: SignedPermit[] = []
  for (;;) {
    const { valid, ranks, open, voids } = authorised(all, founder, removals)
    const rankOf = (removal: SignedPermit) => {
      if (removal.by !== removal.agent) return ranks.get(removal.by) ?? 0
      const isLate = open.some((other) => isEarlier(other, removal) && voids(other, removal))
      return isLate ? ranks.size : -1
    }
    const [next] = open.sort((a, b) => rankOf(a) - rankOf(b))
    // An owner that another has removed does not choose the rights that it keeps.
    const isVoid = (permit: SignedPermit) =>
      permit.by === permit.agent &&
      removals.some((one) => one.by !== one.agent && voids(one, permit))
    if (next === undefined) return valid.filter((permit) => !isVoid(permit))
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
  const ownsSince = ({ by, version }: SignedPermit) =>
    grants.get(by)?.findLast((granted) => granted < version)
  const voids = (removal: SignedPermit, permit: SignedPermit) =>
    removal.agent === permit.by &&
    // A resignation with the number of a grant was signed without knowing of it.
    removal.version - Number(removal.by === removal.agent) >= (ownsSince(permit) ?? 0) &&
    !removal.keeps?.some((kept) => hexEncode(kept) === permit.name)
  for (const permit of all) {
    const { by, agent, version } = permit
    const isVoid =
      ownsSince(permit) === undefined || removals.some((removal) => voids(removal, permit))
    const isSettled = removals.includes(permit)
    if (!isSettled && isVoid) continue
    valid.push(permit)
    if (isOwning(permit)) {
      if (!ranks.has(agent)) ranks.set(agent, ranks.size)
      // An owner that names itself gains nothing, least of all a later date.
      if (agent !== by) grants.set(agent, [...(grants.get(agent) ?? []), version])
    } else if (!isSettled && ranks.has(agent) && permit.after !== undefined) open.push(permit)
  }
  return { valid, ranks, open, voids }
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
