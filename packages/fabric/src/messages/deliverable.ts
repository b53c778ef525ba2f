// A message as the dispatcher takes it, and how its sender gets an answer or a failure.

import { type ErrorReason, emptyBytes } from '@myelin/base'
import {
  FabricError,
  type FailureCode,
  failureNumbers,
  isTooLarge,
  Refusal,
} from '@myelin/connections'
import type { IncomingMessage, ServedRequest } from '@myelin/session'
import { type MessageTypes, WireError } from '@myelin/wire'
import { TypedReply } from './message.ts'

/** What is known about the caller of a request. */
export type Caller = Pick<
  ServedRequest,
  'isCancelled' | 'isStreamed' | 'remainingMs' | 'reason' | 'watch'
>

/**
 * What the dispatcher needs of a message, which belongs to one session or is an acknowledged one
 * over several.
 */
export interface Deliverable
  extends Pick<
    IncomingMessage,
    'kind' | 'type' | 'payload' | 'timestampMs' | 'priority' | 'release' | 'reply' | 'fail'
  > {
  readonly canReply?: IncomingMessage['canReply']
  /** Only a request whose caller can cancel it, or go away, has this. */
  readonly served?: Caller | undefined
  /** Only mail has its place in the inbox. */
  readonly cursor?: number
  /** Has the message delivered again, without counting this attempt. */
  postpone?(delayMs?: number): void
  /** Takes what the handler has thrown. It stays with this agent. */
  blame?(error: unknown): void
  /** The sender learns the outcome although the message is no request. */
  readonly isAcknowledged?: boolean
  /** The source of the message limits how many there are at once, and keeps their order. */
  readonly isBounded?: boolean
  /** Identifies the sending program, if that is a program of this agent. */
  readonly origin?: object | undefined
}

/** The texts that a peer gets. They do not reveal internal details. */
export const failureTexts: Readonly<Record<FailureCode, string>> = {
  FABRIC_HANDLER_FAILED: 'the handler failed',
  FABRIC_NO_HANDLER: 'the agent has no handler for this type',
  FABRIC_FORBIDDEN: 'your role may not send this type',
  FABRIC_RATE_LIMITED: 'too many messages; slow down',
  FABRIC_PAYLOAD: 'the payload does not fit its type',
  FABRIC_TYPE_UNKNOWN: 'this type is not registered here',
  FABRIC_HANDLER_REFUSED: 'refused',
  FABRIC_INCAPABLE: 'insufficient capabilities',
  FABRIC_CERTIFICATE_EXPIRED: 'your certificate has expired',
  FABRIC_OVERLOADED: 'the agent is short of memory; try again later',
  FABRIC_ANSWER_STREAMED: 'the handler streams its answer; read it with requestStream',
}

export function answerFailure(
  message: Deliverable,
  code: FailureCode,
  text: string = failureTexts[code],
  why?: ErrorReason,
): void {
  if (message.kind === 'request' || message.isAcknowledged === true)
    message.fail(failureNumbers[code], text, why)
}

/** Promises the sender that no handler has begun, so that it may ask another agent. */
export function answerNotStarted(message: Deliverable): void {
  const text = `not started: ${failureTexts.FABRIC_NO_HANDLER}`
  answerFailure(message, 'FABRIC_NO_HANDLER', text, { reason: 'not_started' })
}

/**
 * The requester may accept smaller messages than this agent. Then it is told so, rather than that
 * the handler failed.
 */
export function reply(message: Deliverable, bytes: Uint8Array, type: string): void {
  try {
    message.reply(bytes, type)
  } catch (error) {
    throw replyError(error, bytes)
  }
}

export function replyError(error: unknown, { length }: Uint8Array): unknown {
  const reason = `the answer has ${length} bytes, which is more than your limits.messageBytesMax`
  return isTooLarge(error) ? new Refusal(reason) : error
}

/** Encodes what a handler returns or yields for a request of this type. */
export function encodeAnswer(
  types: MessageTypes,
  requestType: string,
  result: unknown,
): { readonly type: string; readonly bytes: Uint8Array } {
  const isTyped = result instanceof TypedReply
  const type = isTyped ? result.type : requestType
  const payload = isTyped ? result.payload : result
  const codec = types.get(type)
  if (codec === undefined)
    throw new FabricError('FABRIC_TYPE_UNKNOWN', `the answer's type "${type}" is not registered`)
  // A handler that returns nothing confirms the request: the answer is an empty payload of the
  // neutral type.
  if (payload === undefined) return confirmation
  try {
    return { type, bytes: codec.encode(payload) }
  } catch (error) {
    if (!(error instanceof WireError) || isTyped) throw error
    const hint = 'an answer has the type of its request, unless you use a contract or reply()'
    throw new InvalidAnswer(error.code, `the answer is refused: ${error.message}; ${hint}`, error)
  }
}

/** What a handler has returned does not fit the type of its request. */
export class InvalidAnswer extends WireError {}

/** What the caller reads then. */
export const invalidAnswerText = 'the handler failed: its answer does not fit the message type'

const confirmation = { type: 'data', bytes: emptyBytes }
