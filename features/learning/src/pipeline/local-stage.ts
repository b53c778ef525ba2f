// A layer that is computed here. With the first and the last layer at the owner of the data, neither pictures
// nor labels leave it (split learning).

import type { Result } from '@myelin/base'
import { LearningError } from '../errors.ts'
import {
  checkStageOptions,
  DenseStage,
  describeStageFault,
  type StageFault,
  type StageOptions,
  type StageWeights,
} from './dense-stage.ts'
import type { Stage } from './remote-stage.ts'

/** Returns a layer that is computed in this process. */
export function localStage(weights: StageWeights, options: StageOptions): Stage {
  checkStageOptions(options)
  const taken = <Value>(result: Result<Value, StageFault>): Value => {
    if (result.ok) return result.value
    const why = describeStageFault(result.fault, options)
    throw new LearningError('LEARNING_OPTION_INVALID', `a stage refuses the data: ${why}`)
  }
  const stage = taken(DenseStage.from(weights, options))
  return {
    learningRate: options.learningRate,
    forward: async (values) => taken(stage.forward(values)),
    backward: async (gradients) => taken(stage.backward(gradients)),
    weights: async () => taken(stage.weights()),
  }
}
