// The errors of an agent inside an app.

import { MyelinError } from '@myelin/base'
import type { EmbeddedErrorCode } from '../errors.ts'

/** An agent inside an app could not start, or cannot store anything. Its `code` says why. */
export class EmbeddedError extends MyelinError<EmbeddedErrorCode> {}

export function hostError(message: string, cause?: unknown): EmbeddedError {
  return new EmbeddedError('EMBEDDED_HOST', message, { kind: 'usage', cause })
}
