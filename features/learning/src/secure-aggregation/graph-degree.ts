// How many neighbours a member of a secure aggregation needs, and how many of them have to help
// (Bell et al. 2020, "Secure Single-Server Aggregation with (Poly)Logarithmic Overhead", section 3).
// Members whose masks have to connect them are joined in a Harary graph over a random ring. The
// degree is the smallest with which, except for a chance of 2^-40, the honest members stay connected
// and no neighbourhood has enough corrupted members to restore a secret; and except for a chance of
// 2^-20, every neighbourhood has enough members left if many drop out.

import { demand } from '../errors.ts'

/** What a neighbourhood has to withstand. */
export interface GraphRisk {
  /** The number of members. */
  readonly members: number
  /** The share of members that may work together with the server, from 0 to below 1. */
  readonly corrupted: number
  /** The share of members that may drop out, from 0 to below 1. */
  readonly dropped: number
  /**
   * Whether the server may tell members different things. It cannot if they compare what they were
   * told, as they do in the round of consents.
   */
  readonly isServerDivided?: boolean
}

/** The number of neighbours of each member, and how many of them restore its secrets. */
export interface GraphDegree {
  /** An even number. */
  readonly degree: number
  readonly threshold: number
}

/** The chance of an attack is at most 2^-40, and that of a failed round 2^-20. */
const securityBits = 40
const failureBits = 20
/** Products such as 0.33 * 100 must not fall below a whole number. */
const roundingMargin = 1e-14

/** Returns the smallest sufficient graph, or undefined if none of this size is. */
export function findGraphDegree(risk: GraphRisk): GraphDegree | undefined {
  const { members, corrupted, dropped, isServerDivided = false } = risk
  const isRisk = corrupted >= 0 && dropped >= 0 && corrupted + dropped < 1
  demand(isRisk, 'LEARNING_OPTION_INVALID', 'the shares of bad members must be below 1 together')
  const enemies = Math.floor((corrupted + roundingMargin) * members)
  const bad = enemies + Math.floor((dropped + roundingMargin) * members)
  const present = Math.ceil((1 - dropped - roundingMargin) * members)
  const lnSafe = -(securityBits + 1) * Math.LN2
  for (let degree = 2; degree < members; degree += 2) {
    if (degree <= bad && lnDisconnected(members, bad, degree) >= lnSafe) continue
    const draw = { members, drawn: degree }
    const enemiesNear = mostOf({ ...draw, marked: enemies }, lnSafe - Math.log(members))
    const helpers = leastOf(
      { ...draw, marked: present },
      -failureBits * Math.LN2 - Math.log(members),
    )
    const seen = isServerDivided ? Math.ceil((enemiesNear + degree - 1.25) / 2) : enemiesNear
    if (helpers > seen) return { degree, threshold: Math.max(seen + 1, 2) }
  }
  return undefined
}

/** A bound for the chance that bad members cut the graph, as a logarithm. */
function lnDisconnected(members: number, bad: number, degree: number): number {
  const pairs = Math.log(members) + Math.log(members - degree - 1) - Math.LN2
  const ways = lnFactorial(bad) + lnFactorial(members - degree)
  return pairs + ways - lnFactorial(members) - lnFactorial(bad - degree)
}

interface Draw {
  readonly members: number
  readonly marked: number
  readonly drawn: number
}

/** The smallest count that marked members exceed with at most this chance. */
function mostOf(draw: Draw, lnChance: number): number {
  let count = Math.min(draw.marked, draw.drawn)
  const least = Math.max(0, draw.drawn - (draw.members - draw.marked))
  let chance = 0
  while (count > least) {
    chance += Math.exp(lnHypergeometric(draw, count))
    if (Math.log(chance) > lnChance) return count
    count -= 1
  }
  return count
}

/** The largest count below which marked members fall with at most this chance. */
function leastOf(draw: Draw, lnChance: number): number {
  let count = Math.max(0, draw.drawn - (draw.members - draw.marked))
  const most = Math.min(draw.marked, draw.drawn)
  let chance = 0
  while (count < most) {
    chance += Math.exp(lnHypergeometric(draw, count))
    if (Math.log(chance) > lnChance) return count
    count += 1
  }
  return count
}

/** The chance that exactly `count` of the drawn members are marked, as a logarithm. */
function lnHypergeometric({ members, marked, drawn }: Draw, count: number): number {
  const others = members - marked
  return lnChoose(marked, count) + lnChoose(others, drawn - count) - lnChoose(members, drawn)
}

function lnChoose(all: number, some: number): number {
  return lnFactorial(all) - lnFactorial(some) - lnFactorial(all - some)
}

const smallFactorials: number[] = [0]

/** Sums for small numbers, and Stirling's series for large ones. */
function lnFactorial(n: number): number {
  if (n < 256) {
    while (smallFactorials.length <= n)
      smallFactorials.push(smallFactorials.at(-1)! + Math.log(smallFactorials.length))
    return smallFactorials[n]!
  }
  const series = 1 / (12 * n) - 1 / (360 * n ** 3)
  return n * Math.log(n) - n + Math.log(2 * Math.PI * n) / 2 + series
}
