// The errors of this package, and the numbers by which a peer learns why its request failed.

import { type ErrorReason, MyelinError } from '@myelin/base'
import { type OptionCheck, optionCheck } from '@myelin/base/options'
import type { Verdict } from '@myelin/guard'
import { SessionError } from '@myelin/session'

/** The codes of `FabricError`. */
export type FabricErrorCode =
  | 'FABRIC_CLOSED'
  | 'FABRIC_PEER_UNKNOWN'
  | 'FABRIC_UNREACHABLE'
  /** Attempts to reach the peer have failed repeatedly, so none is made for a while. */
  | 'FABRIC_CIRCUIT_OPEN'
  | 'FABRIC_TYPE_UNKNOWN'
  | 'FABRIC_TYPES_FULL'
  | 'FABRIC_PAYLOAD'
  | 'FABRIC_FORBIDDEN'
  /** The peer lacks a capability that the message type needs. */
  | 'FABRIC_INCAPABLE'
  /** The peer's certificate has expired since the session began. */
  | 'FABRIC_CERTIFICATE_EXPIRED'
  | 'FABRIC_RATE_LIMITED'
  /** The agent is short of memory. */
  | 'FABRIC_OVERLOADED'
  | 'FABRIC_HANDLER_EXISTS'
  | 'FABRIC_HANDLER_FAILED'
  | 'FABRIC_HANDLER_REFUSED'
  | 'FABRIC_NO_HANDLER'
  /** The handler streams its answer, and the caller has asked for one value. */
  | 'FABRIC_ANSWER_STREAMED'
  | 'FABRIC_TASK'
  /** All sessions of the pool are in use, and too many attempts wait already. */
  | 'FABRIC_POOL_FULL'
  | 'FABRIC_POOL_TIMEOUT'
  | 'FABRIC_KEPT_FULL'
  /** Too many messages wait for the acknowledgement of a peer. */
  | 'FABRIC_OUTBOX_FULL'
  | 'FABRIC_DELIVERY_TIMEOUT'
  /** The agent has closed before its messages arrived. */
  | 'FABRIC_UNDELIVERED'
  | 'FABRIC_OPTION'
  /** The call would show what the agent hides. */
  | 'FABRIC_HIDDEN'
  /** The recipient has the mail and will not handle it, or the mail expired before. */
  | 'FABRIC_MAIL_FAILED'
  /** A taken mail has ended in another way than the call asks for. */
  | 'FABRIC_MAIL_ENDED'
  /** Other content was sent under this idempotency key. */
  | 'FABRIC_KEY_REUSED'
  | 'FABRIC_TOPIC'
  /** No connected peer subscribes to the topic. */
  | 'FABRIC_NO_SUBSCRIBER'
  | 'FABRIC_SUBSCRIPTIONS_FULL'
  /** Datagrams need a UDP address to listen on, here and at the peer. */
  | 'FABRIC_NO_DATAGRAMS'
  | 'FABRIC_DATAGRAM_TOO_LARGE'
  /** Too many channels or groups of datagrams. */
  | 'FABRIC_CHANNELS_FULL'

/** An error of an agent's operations. Its `code` says what went wrong. */
export class FabricError extends MyelinError<FabricErrorCode> {}

/**
 * Why a request failed at the peer, as numbers on the wire. The table contains every reason that a
 * peer may be told.
 */
export const failureNumbers = {
  FABRIC_HANDLER_FAILED: 1,
  FABRIC_NO_HANDLER: 2,
  FABRIC_FORBIDDEN: 3,
  FABRIC_RATE_LIMITED: 4,
  FABRIC_PAYLOAD: 5,
  FABRIC_TYPE_UNKNOWN: 6,
  FABRIC_HANDLER_REFUSED: 7,
  FABRIC_INCAPABLE: 8,
  FABRIC_CERTIFICATE_EXPIRED: 9,
  FABRIC_OVERLOADED: 10,
  FABRIC_ANSWER_STREAMED: 11,
} as const satisfies Partial<Record<FabricErrorCode, number>>

export type FailureCode = keyof typeof failureNumbers

/** What a peer is told if the guard refuses its message. */
export const failureOfVerdict: Readonly<Record<Exclude<Verdict, 'allowed'>, FailureCode>> = {
  forbidden: 'FABRIC_FORBIDDEN',
  incapable: 'FABRIC_INCAPABLE',
  expired: 'FABRIC_CERTIFICATE_EXPIRED',
  'rate-limited': 'FABRIC_RATE_LIMITED',
}

const codesByNumber: ReadonlyMap<number, FailureCode> = new Map(
  Object.entries(failureNumbers).map(([code, number]) => [number, code as FailureCode]),
)

export function failureOfNumber(number: number): FailureCode {
  return codesByNumber.get(number) ?? 'FABRIC_HANDLER_FAILED'
}

/**
 * A handler throws this to refuse a request with a message that its sender may read. For any other
 * error of a handler, the sender reads "the handler failed", and the log has the details.
 */
export class Refusal extends FabricError {
  /** The sender also gets the `reason` and the `data`. */
  constructor(message: string, { reason, data }: ErrorReason = {}) {
    super('FABRIC_HANDLER_REFUSED', message, { reason, data })
  }
}

/** Whether the peer accepts no message of this length. */
export function isTooLarge(error: unknown): boolean {
  return error instanceof SessionError && error.code === 'SESSION_MESSAGE_TOO_LARGE'
}

/** Whether the peer has cancelled a stream, as its reader or its writer learns it. */
export function isStreamReset(error: unknown): boolean {
  if (!(error instanceof SessionError) || error.kind !== 'recoverable') return false
  return error.code === 'SESSION_STREAM_RESET' || error.code === 'SESSION_STREAM_STATE'
}

/** Throws `FABRIC_OPTION`. */
export const checkOptions: OptionCheck = optionCheck(
  (message) => new FabricError('FABRIC_OPTION', message, { kind: 'usage' }),
)

export function hiddenError(message: string): FabricError {
  return new FabricError('FABRIC_HIDDEN', message, { kind: 'usage' })
}

/** For a refusal that travels as a number. The types of programs need the role `peer`. */
export const roleHint =
  '; the role peer is missing, unless the log there names another; to grant it, run there: myelin trust add AGENT --add-role peer'
