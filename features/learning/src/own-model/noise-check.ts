// Compares the noise that hides whole workers with the weights that get it. Both are known before the first round.

import { demand } from '../errors.ts'
import { quorumOf } from '../quorum.ts'
import { groupSize } from '../robust/groups.ts'
import { trainedPart } from './frozen.ts'
import type { Tensors } from './model.ts'
import { hidesWorkers } from './model-budget.ts'
import type { ModelPlan } from './model-events.ts'
import { isStatistic } from './model-statistics.ts'
import { isFloat, valuesOf } from './tensor-values.ts'

/** Throws `LEARNING_OPTION_INVALID` if the noise of all rounds is larger than `noiseRatioMax` times the first weights. */
export function checkNoise(plan: ModelPlan, first: Tensors): void {
  const { privacy, isPrivate, rounds, workers, sample = workers, noiseRatioMax = 1 } = plan
  if (privacy === undefined || !hidesWorkers(privacy)) return
  const size = typicalSize(trainedPart(first, new Set(plan.frozen)))
  const sharers = isPrivate ? quorumOf(groupSize(sample, plan.rule)) : 1
  const own = (2 * privacy.clip * privacy.noise) / Math.sqrt(sharers)
  const noise = own * Math.sqrt(rounds / sample)
  demand(
    // Weights that begin at zero have nothing to lose.
    size === 0 || noise <= size * noiseRatioMax,
    'LEARNING_OPTION_INVALID',
    `the noise will bury the model: it adds about ${noise.toPrecision(2)} to weights of about ${size.toPrecision(2)}; hide single examples with --per example, freeze weights, lower --clip, use more workers, or raise --max-noise`,
  )
}

/** The root of the mean square. Statistics of normalisation layers have a scale of their own. */
function typicalSize(tensors: Tensors): number {
  let [squares, count] = [0, 0]
  for (const [name, tensor] of tensors) {
    if (!isFloat(tensor.type) || isStatistic(name)) continue
    const values = valuesOf(tensor)
    for (let at = 0; at < values.length; at += 1) {
      const value = values[at]!
      if (!Number.isFinite(value)) continue
      squares += value * value
      count += 1
    }
  }
  return count === 0 ? 0 : Math.sqrt(squares / count)
}
