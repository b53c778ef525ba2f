import { type ErrorKind, MyelinError } from '@myelin/base'
import { type OptionCheck, optionCheck } from '@myelin/base/options'

export type ScoreErrorCode =
  | 'SCORE_BACKEND'
  | 'SCORE_MODEL'
  | 'SCORE_OPTION'
  | 'SCORE_PROOF'
  | 'SCORE_REFUSED'
  | 'SCORE_STORE'

export class ScoreError extends MyelinError<ScoreErrorCode> {}

export function scoreError(
  code: ScoreErrorCode,
  message: string,
  kind: ErrorKind = 'usage',
): ScoreError {
  return new ScoreError(code, message, { kind })
}

/** Throws `SCORE_OPTION`. */
export const checkOptions: OptionCheck = optionCheck(
  (message) => new ScoreError('SCORE_OPTION', message, { kind: 'usage' }),
)
