// Combines the updates of a round, by their mean or by a robust rule. A rule keeps all updates until the end of the
// round, and each counts the same, since a liar would claim the most examples.

import { demand } from '../errors.ts'
import { checkUpdate, type UpdateBounds, type WeightAverage, weightAverage } from '../federated.ts'
import { combineRobustly, type RobustRule } from '../robust/rules.ts'

export function roundAverage(bounds: UpdateBounds, rule?: RobustRule): WeightAverage & Disposable {
  if (rule === undefined) return weightAverage(bounds)
  const vectors: Float32Array[] = []
  const examples: number[] = []
  return {
    get updates() {
      return vectors.length
    },
    get examples() {
      return winsorisedSum(examples)
    },
    add(update) {
      const checked = checkUpdate(update, bounds)
      if (!checked.ok) return checked
      vectors.push(update.weights.slice())
      examples.push(update.examples)
      return checked
    },
    finish() {
      const mend = 'there is no update to average; wait for the first worker'
      demand(vectors.length > 0, 'LEARNING_AVERAGE_EMPTY', mend)
      return combineRobustly(rule, vectors)
    },
    [Symbol.dispose]() {},
  }
}

export function liarsAmong(workers: number): number {
  return Math.floor(workers / 3)
}

/** The `cut` highest and lowest values count as the nearest other one, so a liar counts as an honest worker does. */
export function winsorisedSum(
  values: readonly number[],
  cut: number = liarsAmong(values.length),
): number {
  const sorted = Float64Array.from(values).sort()
  const [low, high] = [sorted[cut]!, sorted.at(-1 - cut)!]
  return sorted.reduce((sum, value) => sum + Math.max(low, Math.min(high, value)), 0)
}
