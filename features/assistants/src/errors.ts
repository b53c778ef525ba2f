// Errors that are caused by this process. Faults in what others have sent are returned as a `Result`.

import { MyelinError } from '@myelin/base'

/** The codes of `AssistantError`. */
export type AssistantErrorCode =
  | 'ASSISTANT_ADDRESS'
  | 'ASSISTANT_LEASE'
  | 'ASSISTANT_LETTER'
  | 'ASSISTANT_STATE'
  | 'ASSISTANT_TEAM'
  | 'ASSISTANT_UNKNOWN'

/** An error when an assistant writes, reads or reserves something. */
export class AssistantError extends MyelinError<AssistantErrorCode> {}
