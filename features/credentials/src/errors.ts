// The errors of this package. docs/reference/errors.md lists all codes with their remedies.

import { MyelinError } from '@myelin/base'
import { type OptionCheck, optionCheck } from '@myelin/base/options'

export type CredentialErrorCode =
  | 'CREDENTIAL_KEY'
  | 'CREDENTIAL_MISSING'
  | 'CREDENTIAL_OPTION'
  | 'CREDENTIAL_REFUSED'
  | 'CREDENTIAL_ROUTE'

/** An error of an anonymous credential or visit. */
export class CredentialError extends MyelinError<CredentialErrorCode> {}

/** Throws `CREDENTIAL_OPTION`. */
export const checkOptions: OptionCheck = optionCheck(
  (message) => new CredentialError('CREDENTIAL_OPTION', message, { kind: 'usage' }),
)
