// The quality of a model on held-out rows, as numbers that can be summed over sites.

import { liarsAmong, winsorisedSum } from '../../rounds/average.ts'
import type { TargetColumn } from '../schema.ts'
import type { ClassQuality, Quality } from '../table-report.ts'
import type { Learner } from './learner.ts'

/** `gain` is by how much the loss of a row, or the error of its number, is below that of the first model. */
const at = { rows: 0, loss: 1, gain: 2, gainSquares: 3, distance: 4, sum: 5, squares: 6 }
const headLength = 7
const confusedClassesMax = 20

/** The buckets of all classes together, and of one. Two rows in one bucket count as a tie for the AUC. */
const bucketsMax = 16_384
const classBucketsMax = 1_024

/**
 * After the head comes the confusion matrix. Then each class has its hits, its predictions, and two histograms of its
 * probability: for the rows of other classes, and for its own.
 */
function placesOf(target: TargetColumn) {
  const classes = target.kind === 'classes' ? target.classes.length : 0
  const confused = classes <= confusedClassesMax ? classes : 0
  const buckets = Math.min(classBucketsMax, Math.floor(bucketsMax / classes))
  const startOf = (place: number) => headLength + confused ** 2 + place * (2 + 2 * buckets)
  return { classes, confused, buckets, startOf }
}

export function scoreLength(target: TargetColumn): number {
  const { classes, startOf } = placesOf(target)
  return startOf(classes)
}

/** Both learners have measured the same slice. */
export function addScore(
  score: Float64Array,
  target: TargetColumn,
  { learner, first }: { learner: Learner; first: Learner },
): void {
  const { classes, confused, buckets, startOf } = placesOf(target)
  const { errors, losses, rows } = learner
  for (let row = 0; row < rows.count; row += 1) {
    const truth = rows.targets[row]!
    // A few large errors would rule a comparison of squares.
    const gain =
      target.kind === 'number'
        ? Math.abs(first.errors[row]!) - Math.abs(errors[row]!)
        : first.losses[row]! - losses[row]!
    score[at.rows]! += 1
    score[at.loss]! += losses[row]!
    score[at.gain]! += gain
    score[at.gainSquares]! += gain * gain
    if (target.kind === 'number') {
      score[at.distance]! += Math.abs(errors[row]!)
      score[at.sum]! += truth
      score[at.squares]! += truth * truth
      continue
    }
    let [predicted, highest] = [0, 0]
    for (let place = 0; place < classes; place += 1) {
      const chance = place === truth ? Math.exp(-losses[row]!) : errors[row * classes + place]!
      score[startOf(place) + 2 + Number(place === truth) * buckets + bucketOf(chance, buckets)]! +=
        1
      const weighted = chance * (target.weights?.[place] ?? 1)
      if (weighted > highest) [predicted, highest] = [place, weighted]
    }
    score[startOf(predicted)]! += Number(truth === predicted)
    score[startOf(predicted) + 1]! += 1
    if (confused > 0) score[headLength + truth * confused + predicted]! += 1
  }
}

/** The buckets divide the log odds from -14 to 14 evenly. */
function bucketOf(chance: number, buckets: number): number {
  const share = 0.5 + Math.log(chance / (1 - chance)) / 28
  return Math.max(0, Math.min(buckets - 1, Math.floor(share * buckets)))
}

/** The mean gain less half of its standard error, so that chance alone rarely favours a larger model. */
export function clearGain(score: Float64Array): number {
  const rows = score[at.rows]!
  if (rows < 10) return 0
  const mean = score[at.gain]! / rows
  return mean - Math.sqrt(Math.max(0, score[at.gainSquares]! / rows - mean * mean) / rows) / 2
}

export function qualityOf(score: Float64Array, target: TargetColumn): Quality | undefined {
  const rows = Math.round(score[at.rows]!)
  if (!(rows > 0)) return undefined
  const meanOf = (place: number) => score[place]! / rows
  if (target.kind === 'number') {
    const error = 2 * Math.max(0, meanOf(at.loss))
    const variance = meanOf(at.squares) - meanOf(at.sum) ** 2
    const errors = {
      rmse: target.scale * Math.sqrt(error),
      mae: target.scale * meanOf(at.distance),
    }
    if (!(variance > 1e-9)) return { rows, metrics: errors }
    const guessing = { r2: 0, rmse: target.scale * Math.sqrt(variance) }
    return { rows, metrics: { r2: 1 - error / variance, ...errors }, guessing }
  }
  const { confused, startOf } = placesOf(target)
  const confusion = Array.from({ length: confused }, (_, truth) => [
    ...score.subarray(headLength + truth * confused).subarray(0, confused),
  ])
  const classes = target.classes.map((name, place) =>
    classQualityOf(name, score.subarray(startOf(place), startOf(place + 1))),
  )
  const aucs = classes.flatMap(({ auc }) => auc ?? [])
  const hasAuc = aucs.length > 0
  const accuracy = sumOf(classes.map((_, place) => score[startOf(place)]!)) / rows
  return {
    rows,
    metrics: { accuracy, loss: meanOf(at.loss), ...(hasAuc && { auc: sumOf(aucs) / aucs.length }) },
    guessing: {
      accuracy: Math.max(...classes.map((one) => one.rows)) / rows,
      ...(hasAuc && { auc: 0.5 }),
    },
    classes,
    ...(confused > 0 && { confusion }),
  }
}

/** Combines the qualities of several sites figure by figure. One that too few of them have is left out. */
export function commonFigures<Figures>(
  all: readonly Figures[],
  isCount = false,
): Figures | undefined {
  const given = all.filter((one) => one !== undefined && !Number.isNaN(one))
  const [first, liars] = [given[0], liarsAmong(all.length)]
  if (given.length <= 2 * liars) return undefined
  if (typeof first === 'number') {
    const sum = winsorisedSum(given as number[], liars)
    return (isCount ? Math.round(sum) : sum / given.length) as Figures
  }
  if (typeof first !== 'object') return first
  const entries = [...new Set(given.flatMap((one) => Object.keys(one!)))].flatMap((key) => {
    const parts = all.map((one) => one?.[key as keyof Figures])
    const figure = commonFigures(parts, isCount || key === 'rows' || key === 'confusion')
    return figure === undefined ? [] : [[key, figure] as const]
  })
  return (
    Array.isArray(first) ? entries.map(([, one]) => one) : Object.fromEntries(entries)
  ) as Figures
}

/** The AUC is the share of pairs in which the row of the class has the higher probability. */
function classQualityOf(
  name: string,
  [hits = 0, predicted = 0, ...counts]: Float64Array,
): ClassQuality {
  const own = counts.splice(counts.length / 2)
  let [others, pairs] = [0, 0]
  for (const [bucket, count] of counts.entries()) {
    pairs += own[bucket]! * (others + count / 2)
    others += count
  }
  const rows = sumOf(own)
  return {
    name,
    rows,
    ...(rows > 0 && { recall: hits / rows }),
    ...(predicted > 0 && { precision: hits / predicted }),
    ...(rows > 0 && others > 0 && { auc: pairs / rows / others }),
  }
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, one) => sum + one, 0)
}
