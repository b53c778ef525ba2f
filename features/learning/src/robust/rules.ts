// Ways of combining updates of which some may be wrong on purpose. Each takes vectors of the same length
// and returns one, in new memory.
//
//   trimmed-mean      for each weight, the mean without the highest and the lowest values
//   median            for each weight, the middle value (both: Yin et al. 2018)
//   krum              the update that is nearest to its neighbours (Blanchard et al. 2017)
//   multi-krum        the mean of the updates that Krum ranks best
//   geometric-median  the point with the least sum of distances (Pillutla et al. 2022, with the
//                     algorithm of Weiszfeld)

import { demand } from '../errors.ts'
import { rankByKrum } from './krum.ts'

export const robustRules = [
  'trimmed-mean',
  'median',
  'krum',
  'multi-krum',
  'geometric-median',
] as const

type Vector = Float32Array | Float64Array

/** The name of a rule. */
export type RobustRule = (typeof robustRules)[number]

/**
 * Combines updates by a rule that `outliers` of them cannot mislead. By default these are as many as
 * the rule allows, up to a third.
 */
export function combineRobustly<Values extends Vector = Float32Array>(
  rule: RobustRule,
  vectors: readonly Values[],
  outliers: number = outliersMax(rule, vectors.length),
): Values {
  const length = vectors[0]?.length ?? 0
  const areEqual = vectors.length > 0 && vectors.every((vector) => vector.length === length)
  demand(areEqual, 'LEARNING_WEIGHTS_INVALID', 'pass one update or more, of the same length')
  const isPossible = Number.isInteger(outliers) && outliers >= 0
  demand(
    isPossible && vectors.length >= updatesMin(rule, outliers),
    'LEARNING_OPTION_INVALID',
    `${rule} cannot withstand ${outliers} outliers among ${vectors.length} updates`,
  )
  return combine[rule](vectors, outliers) as Values
}

/** The fewest updates among which a rule withstands so many outliers. */
export function updatesMin(rule: RobustRule, outliers: number): number {
  return outliers === 0 ? 1 : 2 * outliers + (rule.endsWith('krum') ? 3 : 1)
}

/** The most outliers that a rule withstands. Krum needs n >= 2f + 3. */
function outliersMost(rule: RobustRule, count: number): number {
  return Math.max(0, Math.floor((count - (rule.endsWith('krum') ? 3 : 1)) / 2))
}

function outliersMax(rule: RobustRule, count: number): number {
  return Math.min(outliersMost(rule, count), Math.floor(count / 3))
}

type Combine = (vectors: readonly Vector[], outliers: number) => Vector

const combine: Readonly<Record<RobustRule, Combine>> = {
  'trimmed-mean': (vectors, outliers) => meanOfMiddle(vectors, outliers),
  median: (vectors) => meanOfMiddle(vectors, Math.ceil(vectors.length / 2) - 1),
  krum: (vectors, outliers) => vectors[rankByKrum(vectors, outliers)[0]!]!.slice(),
  'multi-krum': (vectors, outliers) => {
    const best = rankByKrum(vectors, outliers).slice(0, Math.max(1, vectors.length - outliers - 2))
    return meanOfMiddle(
      best.map((at) => vectors[at]!),
      0,
    )
  },
  'geometric-median': geometricMedian,
}

/** For each weight, the mean without the `cut` highest and the `cut` lowest values. */
function meanOfMiddle(vectors: readonly Vector[], cut: number): Vector {
  const mean = vectors[0]!.slice()
  const values = new Float64Array(vectors.length)
  const end = vectors.length - cut
  for (let at = 0; at < mean.length; at += 1) {
    for (let of = 0; of < vectors.length; of += 1) values[of] = vectors[of]![at]!
    if (cut > 0) values.sort()
    let sum = 0
    for (let of = cut; of < end; of += 1) sum += values[of]!
    mean[at] = sum / (end - cut)
  }
  return mean
}

const weiszfeldSteps = 32
/** Keeps the weight of an update finite if the median lies on it. */
const distanceMin = 1e-8

function geometricMedian(vectors: readonly Vector[]): Vector {
  const median = firstGuess(vectors)
  for (let step = 0; step < weiszfeldSteps; step += 1) {
    const pulls = vectors.map((vector) => 1 / Math.max(distanceMin, distance(vector, median)))
    const total = pulls.reduce((sum, pull) => sum + pull, 0)
    const next = new Float64Array(median.length)
    for (const [of, vector] of vectors.entries()) {
      const share = pulls[of]! / total
      for (let at = 0; at < next.length; at += 1) next[at]! += share * vector[at]!
    }
    median.set(next)
  }
  return median
}

/**
 * The mean, but no further from the middle values than half of the updates are. From a mean that one huge
 * update has carried off, the steps would not lead back.
 */
function firstGuess(vectors: readonly Vector[]): Vector {
  const mean = meanOfMiddle(vectors, 0)
  const middle = combine.median(vectors, 0)
  const distances = Float64Array.from(vectors, (vector) => distance(vector, middle)).sort()
  const share = distances[Math.floor(vectors.length / 2)]! / distance(mean, middle)
  return share < 1 ? middle.map((one, at) => one + share * (mean[at]! - one)) : mean
}

function distance(a: Vector, b: Vector): number {
  let squares = 0
  for (let at = 0; at < a.length; at += 1) squares += (a[at]! - b[at]!) ** 2
  return Math.sqrt(squares)
}
