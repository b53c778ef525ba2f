// The errors of this package. docs/reference/errors.md lists all codes and what to do.

import { MyelinError } from '@myelin/base'

/** A setting of an HTX connection is wrong, or the connection is not open. */
export type PrivacyErrorCode = 'PRIVACY_HTX_CONFIG' | 'PRIVACY_HTX_STATE'

export class PrivacyError extends MyelinError<PrivacyErrorCode> {}
