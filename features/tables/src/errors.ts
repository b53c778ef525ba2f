// Programs catch the faults of a table and those of a training as one class, `LearningError`. It is
// declared here because learning depends on this package.

import { type ErrorDetails, MyelinError } from '@myelin/base'
import { type OptionCheck, optionCheck } from '@myelin/base/options'

/** The codes of `LearningError`. */
export type LearningErrorCode =
  | 'LEARNING_AVERAGE_EMPTY'
  | 'LEARNING_DATASET_INVALID'
  | 'LEARNING_GPU_FAILED'
  | 'LEARNING_OPTION_INVALID'
  | 'LEARNING_SHAPE_INVALID'
  | 'LEARNING_SWARM_FAILED'
  | 'LEARNING_TASK_INVALID'
  | 'LEARNING_WEIGHTS_INVALID'

/** A mistake of the caller. `kind` is `usage` unless the error says otherwise. */
export class LearningError extends MyelinError<LearningErrorCode> {
  constructor(code: LearningErrorCode, message: string, details: ErrorDetails = {}) {
    super(code, message, { kind: 'usage', ...details })
  }
}

/**
 * Throws an error with `code` unless `condition` holds. The public functions check their arguments
 * with it.
 */
export function demand(
  condition: boolean,
  code: LearningErrorCode,
  message: string,
): asserts condition {
  if (!condition) throw new LearningError(code, message)
}

const optionError = (message: string): LearningError =>
  new LearningError('LEARNING_OPTION_INVALID', message)

/** Throws `LEARNING_OPTION_INVALID`. */
export const checkOptions: OptionCheck = optionCheck(optionError)

/** Also refuses `null`, since its owner may rely on a limit that is missing. */
export const checkOptionsStrictly: OptionCheck = optionCheck(optionError, true)
