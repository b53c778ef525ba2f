// The errors of this package. docs/reference/errors.md lists all codes with their remedies.

import { MyelinError } from '@myelin/base'

/** The codes of `AttestationError`. */
export type AttestationErrorCode = 'ATTESTATION_EVIDENCE' | 'ATTESTATION_PACKAGE'

/** An error of a verifier, or of a machine that is asked for evidence. Refused evidence is a value, not an error. */
export class AttestationError extends MyelinError<AttestationErrorCode> {}
