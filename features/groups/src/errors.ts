// Errors that are caused by this process. Faults in what others have sent are returned as a
// `Result`.

import { MyelinError } from '@myelin/base'
import { type OptionCheck, optionCheck } from '@myelin/base/options'

/** The codes of `GroupError`. */
export type GroupErrorCode =
  | 'GROUP_CIPHERTEXT'
  | 'GROUP_FORBIDDEN'
  | 'GROUP_INPUT'
  | 'GROUP_LIMIT'
  | 'GROUP_STATE'
  | 'GROUP_SUITE'
  | 'GROUP_UNKNOWN'

/** An error when using groups. */
export class GroupError extends MyelinError<GroupErrorCode> {}

/** Throws `GROUP_INPUT`. */
export const checkOptions: OptionCheck = optionCheck(
  (message) => new GroupError('GROUP_INPUT', message, { kind: 'usage' }),
)
