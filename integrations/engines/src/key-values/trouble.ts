// What has gone wrong at one server, and the errors that a caller gets when no server helps.

import { describeError, hasReason } from '@myelin/base'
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

/** The server has answered, with a limit that an operator can raise. */
export class LimitTrouble extends Trouble {}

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

export function refused(place: string, problem: string, cause?: unknown): ConsensusError {
  const message = `${place} cannot be used: ${problem}`
  return new ConsensusError('CONSENSUS_REFUSED', message, {
    cause,
    kind: 'usage',
    data: { problem },
  })
}

/** `hint` names the setting to raise. `serverCode` is the server's own number for the refusal. */
export function overLimit(
  title: string,
  limit: { readonly fact: string; readonly hint: string; readonly serverCode?: number },
  cause?: unknown,
): ConsensusError {
  const { hint, serverCode = 0 } = limit
  const fact = `${title} cannot be used: ${limit.fact}`
  const data = { problem: `${limit.fact}; ${hint}`, fact, hint, serverCode }
  const details = { cause, kind: 'usage', reason: 'server_limit', data } as const
  return new ConsensusError('CONSENSUS_REFUSED', `${fact}; ${hint}`, details)
}

export function tooLarge(fact: string, hint: string, cause?: unknown): ConsensusError {
  const details = { cause, kind: 'usage', reason: 'too_large', data: { fact, hint } } as const
  return new ConsensusError('CONSENSUS_TOO_LARGE', `${fact}; ${hint}`, details)
}

/** Whether a server has refused something for one of its limits. */
export function isOverLimit(error: unknown): boolean {
  return error instanceof LimitTrouble || hasReason(error, 'server_limit')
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
