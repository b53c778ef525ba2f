// The errors of this package.

import { type ErrorDetails, MyelinError } from '@myelin/base'

/** The codes of `InferenceError`. */
export type InferenceErrorCode =
  | 'INFERENCE_ANSWER_INVALID'
  | 'INFERENCE_MODEL_UNFIT'
  | 'INFERENCE_SERVED_ALREADY'
  | 'INFERENCE_UNAVAILABLE'

/** `kind` is `usage` unless the error says otherwise. */
export class InferenceError extends MyelinError<InferenceErrorCode> {
  constructor(code: InferenceErrorCode, message: string, details: ErrorDetails = {}) {
    super(code, message, { kind: 'usage', ...details })
  }
}
