// The errors of this package.

import { type ErrorKind, MyelinError } from '@myelin/base'

export type ShareErrorCode =
  | 'SHARE_BROKEN'
  | 'SHARE_BUSY'
  | 'SHARE_CHECKSUM'
  | 'SHARE_FAILED'
  | 'SHARE_INPUT'
  | 'SHARE_PROTOCOL'
  | 'SHARE_QUOTA'
  | 'SHARE_REFUSED'

const kinds: Readonly<Record<ShareErrorCode, ErrorKind>> = {
  SHARE_BROKEN: 'recoverable',
  SHARE_BUSY: 'recoverable',
  SHARE_CHECKSUM: 'recoverable',
  SHARE_FAILED: 'fatal',
  SHARE_INPUT: 'usage',
  SHARE_PROTOCOL: 'protocol',
  SHARE_QUOTA: 'usage',
  SHARE_REFUSED: 'usage',
}

/** A peer may be told its message, but not its cause, which can name the owner's paths and addresses. */
export class ShareError extends MyelinError<ShareErrorCode> {
  constructor(code: ShareErrorCode, message: string, cause?: unknown) {
    super(code, message, { kind: kinds[code], cause })
  }
}

export function inputError(message: string): ShareError {
  return new ShareError('SHARE_INPUT', message)
}

export function isShareErrorCode(code: unknown): code is ShareErrorCode {
  return typeof code === 'string' && Object.hasOwn(kinds, code)
}

/** What a peer may know of an error. */
export function forPeer(error: unknown): ShareError {
  if (error instanceof ShareError) return error
  const { code } = Object(error)
  const cause = typeof code === 'string' ? ` (${code})` : ''
  return new ShareError('SHARE_FAILED', `the share has failed${cause}; ask its owner`, error)
}
