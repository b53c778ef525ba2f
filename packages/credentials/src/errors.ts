// The errors of this package. docs/reference/errors.md lists all codes with their remedies.

import { MyelinError } from '@myelin/base'

export type CredentialErrorCode =
  | 'CREDENTIAL_KEY'
  | 'CREDENTIAL_MISSING'
  | 'CREDENTIAL_OPTION'
  | 'CREDENTIAL_REFUSED'
  | 'CREDENTIAL_ROUTE'

/** An error of an anonymous credential or visit. */
export class CredentialError extends MyelinError<CredentialErrorCode> {}
