// The errors of this package.
// docs/reference/errors.md lists all codes with their remedies.

import { type ErrorDetails, type ErrorKind, isError, MyelinError } from '@myelin/base'

/** The codes of `TransportError`. */
export type TransportErrorCode =
  | 'TRANSPORT_ABORTED'
  | 'TRANSPORT_ADDRESS'
  | 'TRANSPORT_ATTACHED'
  | 'TRANSPORT_CLOSED'
  | 'TRANSPORT_DENIED'
  | 'TRANSPORT_EXHAUSTED'
  | 'TRANSPORT_FAILED'
  | 'TRANSPORT_HANDSHAKE'
  | 'TRANSPORT_IN_USE'
  | 'TRANSPORT_OPTION'
  | 'TRANSPORT_PROTOCOL'
  | 'TRANSPORT_PROXY'
  | 'TRANSPORT_REFUSED'
  | 'TRANSPORT_RESET'
  | 'TRANSPORT_TIMEOUT'
  | 'TRANSPORT_UNAVAILABLE'
  | 'TRANSPORT_UNREACHABLE'
  | 'TRANSPORT_UNTRUSTED'

/** A connection or address has failed. */
export class TransportError extends MyelinError<TransportErrorCode> {}

export interface SystemFault {
  readonly code: TransportErrorCode
  readonly kind: ErrorKind
  /** The fault and its remedy, which follow `cannot dial …: `. */
  readonly reason: string
}

export const timeout: SystemFault = {
  code: 'TRANSPORT_TIMEOUT',
  kind: 'recoverable',
  reason: 'the peer did not answer in time; check that it runs and no firewall drops packets',
}
export const reset: SystemFault = {
  code: 'TRANSPORT_RESET',
  kind: 'recoverable',
  reason: 'the peer broke the connection; dial again',
}

/** Returns the `code` of an error of Node.js or the system, such as `ECONNREFUSED`. */
export function systemCode(error: unknown): string | undefined {
  if (!isError(error)) return undefined
  const code = (error as NodeJS.ErrnoException).code
  return typeof code === 'string' ? code : undefined
}

/** `what` names the attempt, such as `cannot dial /ip4/…`. `data.problem` is the message without it. */
export function attemptError(
  code: TransportErrorCode,
  what: string,
  problem: string,
  details: ErrorDetails,
): TransportError {
  return transportError(code, `${what}: ${problem}`, { ...details, data: { problem } })
}

/** What has gone wrong, for a message that names the attempt itself. */
export function problemOf(error: unknown): string {
  const { data, message } = error as TransportError
  return `${data?.problem ?? message}`
}

export function abortedError(what: string, reason: unknown): TransportError {
  const details = { cause: reason, kind: 'recoverable' } as const
  return attemptError('TRANSPORT_ABORTED', what, "the caller's signal aborted it", details)
}

export function timeoutError(what: string): TransportError {
  return attemptError(timeout.code, what, `${timeout.reason} (ETIMEDOUT)`, { kind: timeout.kind })
}

export function resetError(what: string): TransportError {
  return attemptError('TRANSPORT_RESET', what, reset.reason, { kind: 'recoverable' })
}

/** The peer broke the protocol. `reason` contains the fault and the remedy. */
export function protocolError(what: string, reason: string): TransportError {
  return attemptError('TRANSPORT_PROTOCOL', what, reason, { kind: 'protocol' })
}

export function handshakeError(what: string, reason: string, cause?: unknown): TransportError {
  return attemptError('TRANSPORT_HANDSHAKE', what, reason, { cause, kind: 'protocol' })
}

export function untrustedError(what: string, reason: string): TransportError {
  return attemptError('TRANSPORT_UNTRUSTED', what, reason, { kind: 'usage' })
}

export function optionError(message: string, cause?: unknown): TransportError {
  return transportError('TRANSPORT_OPTION', message, { cause, kind: 'usage' })
}

export function attachedTwiceError(): TransportError {
  const message = 'the stream has handlers already; call attach only once'
  return transportError('TRANSPORT_ATTACHED', message, { kind: 'usage' })
}

/** Checks an option and returns it. Throws `TRANSPORT_OPTION` if it is out of range. */
export function integerOption(name: string, value: number, min: number, max: number): number {
  if (Number.isSafeInteger(value) && value >= min && value <= max) return value
  const message = `${name} is ${value}; use an integer from ${min} to ${max}`
  throw transportError('TRANSPORT_OPTION', message, { kind: 'usage' })
}

function transportError(
  code: TransportErrorCode,
  message: string,
  details: ErrorDetails,
): TransportError {
  return new TransportError(code, message, details)
}
