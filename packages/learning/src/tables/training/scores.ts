// The quality of a model on held-out rows, as numbers that can be summed over sites.

import type { TargetColumn } from '../schema.ts'
import type { Quality } from '../table-report.ts'
import type { Learner, Slice } from './learner.ts'

/** `gain` is by how much the loss of a row is below that of the first model. */
const at = { rows: 0, loss: 1, gain: 2, gainSquares: 3, hits: 4, distance: 4, sum: 5, squares: 6 }
const headLength = 7
const confusedClassesMax = 20

function confusedOf(target: TargetColumn): number {
  const classes = target.kind === 'classes' ? target.classes.length : 0
  return classes <= confusedClassesMax ? classes : 0
}

export function scoreLength(target: TargetColumn): number {
  return headLength + confusedOf(target) ** 2
}

/** Both learners have measured the slice. */
export function addScore(
  score: Float64Array,
  target: TargetColumn,
  { slice, learner, first }: { slice: Slice; learner: Learner; first: Learner },
): void {
  const confused = confusedOf(target)
  for (let row = 0; row < slice.count; row += 1) {
    const [truth, predicted] = [slice.targets[row]!, learner.predictions[row]!]
    const gain = first.losses[row]! - learner.losses[row]!
    score[at.rows]! += 1
    score[at.loss]! += learner.losses[row]!
    score[at.gain]! += gain
    score[at.gainSquares]! += gain * gain
    if (target.kind === 'classes') {
      score[at.hits]! += Number(truth === predicted)
      if (confused > 0) score[headLength + truth * confused + predicted]! += 1
      continue
    }
    score[at.distance]! += Math.abs(predicted - truth)
    score[at.sum]! += truth
    score[at.squares]! += truth * truth
  }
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
    return { rows, metrics: { ...(variance > 1e-9 && { r2: 1 - error / variance }), ...errors } }
  }
  const classes = confusedOf(target)
  const confusion = Array.from({ length: classes }, (_, truth) => [
    ...score.subarray(headLength + truth * classes).subarray(0, classes),
  ])
  const metrics = { accuracy: meanOf(at.hits), loss: meanOf(at.loss) }
  return { rows, metrics, ...(classes > 0 && { confusion }) }
}
