// What has gone wrong at one server, and the errors that a caller gets when no server helps.

import { describeError } from '@myelin/base'
import { ConsensusError } from '@myelin/consensus'

/** The codes of Node.js for a server that was not reached, so that nothing was sent. */
const unreached = ['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN']
const certificateFault = /CERT|SELF_SIGNED|UNABLE_TO_VERIFY|ERR_SSL_|ERR_OSSL_|^EPROTO$/

/** OpenSSL gives a `reason` without the places in its source. */
type SocketError = NodeJS.ErrnoException & { readonly reason?: string }

export type TroubleKind =
  /** The server was not reached. */
  | 'down'
  /** It does not let this agent in, until an operator acts. Another server may. */
  | 'refused'
  /** It cannot answer now. A write may have taken effect. */
  | 'unsure'

/** A failure after which another server is worth asking. All other errors end the call. */
export class Trouble extends Error {
  readonly kind: TroubleKind

  constructor(kind: TroubleKind, reason: string, cause?: unknown) {
    super(reason, cause === undefined ? undefined : { cause })
    this.kind = kind
  }
}

/** Sorts a failure of a socket or of TLS. */
export function troubleOfSocket(error: unknown): Trouble {
  const { code = '', syscall, reason: short } = (error ?? {}) as SocketError
  const reason = (short ?? describeError(error)).trim() || code
  if (syscall === 'connect' || unreached.includes(code)) return new Trouble('down', reason, error)
  if (!certificateFault.test(code)) return new Trouble('unsure', reason, error)
  const mend = 'check the scheme, ca=, cert= and key= in the address'
  return new Trouble('refused', `${reason}; ${mend}`, error)
}

export function unanswered(place: string, reason: string, cause?: unknown): ConsensusError {
  const message = `${place} does not answer: ${reason}`
  return new ConsensusError('CONSENSUS_NO_QUORUM', message, { cause, kind: 'recoverable' })
}

export function refused(place: string, reason: string, cause?: unknown): ConsensusError {
  const message = `${place} cannot be used: ${reason}`
  return new ConsensusError('CONSENSUS_REFUSED', message, { cause, kind: 'usage' })
}

export function tooLarge(message: string, cause?: unknown): ConsensusError {
  return new ConsensusError('CONSENSUS_TOO_LARGE', message, { cause, kind: 'usage' })
}

/** For a write that was sent and not confirmed. */
export function inDoubt(place: string, cause?: unknown): ConsensusError {
  const fact =
    cause instanceof ConsensusError ? cause.message : `${place} has not confirmed a write`
  const message = `${fact}; the write may have taken effect, so read the key before you repeat it`
  return new ConsensusError('CONSENSUS_NO_QUORUM', message, { cause, kind: 'recoverable' })
}

/** Both stores keep keys as UTF-8, in which all halves of surrogate pairs would be one key. */
export function checkKey(key: string): void {
  if (key.isWellFormed()) return
  const message = 'the key has half of a surrogate pair; pass well-formed text'
  throw new ConsensusError('CONSENSUS_REFUSED', message, { kind: 'usage' })
}

/** Whether a key can have this revision. Servers take other numbers for errors, or for none. */
export function isRevision(expected: number): boolean {
  return Number.isSafeInteger(expected) && expected >= 0
}
