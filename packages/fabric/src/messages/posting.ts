// Sends one message or request in one session: the guard decides first, then the session takes the
// message.

import { FabricError, failureOfNumber, failureOfVerdict, type Link } from '@myelin/connections'
import type { Gate, Verdict } from '@myelin/guard'
import { type AgentId, capabilityText } from '@myelin/identity'
import { type IncomingMessage, RequestFailure, type RequestOptions } from '@myelin/session'
import type { MessageType, MessageTypes } from '@myelin/wire'
import { withoutTextMark } from '@myelin/wire/values'
import { batchBytesMax, batchMessagesMax } from '../limits.ts'
import { reasonOfEarlierFailure } from './earlier-failures.ts'
import type { DeliveryOptions, Received } from './message.ts'

/** A session with its gate, which need not be one of the agent's connections. */
export type OpenLink = Pick<Link, 'gate' | 'session'>

export function encodePayload(types: MessageTypes, type: string, payload: unknown): Uint8Array {
  return requireType(types, type).encode(payload)
}

/** Returns the codec of a type. Throws `FABRIC_TYPE_UNKNOWN`. */
export function requireType(types: Pick<MessageTypes, 'get'>, type: string): MessageType {
  const codec = types.get(type)
  if (codec !== undefined) return codec
  const message = `message type "${type}" is not registered; pass jsonType({ name }) to agent.types.register`
  throw new FabricError('FABRIC_TYPE_UNKNOWN', message, { kind: 'usage' })
}

/** Throws `FABRIC_FORBIDDEN`, `FABRIC_INCAPABLE` or `FABRIC_CERTIFICATE_EXPIRED`. */
export function requireAllowed(link: OpenLink, type: string): void {
  const verdict = link.gate.outgoing(type)
  if (verdict !== 'allowed') throw notAllowed(link, type, verdict)
}

/** Throws `FABRIC_FORBIDDEN` or `FABRIC_INCAPABLE`. Mail can wait for a new certificate. */
export function requireMailAllowed(gate: Gate, agent: AgentId, type: string): void {
  const verdict = gate.outgoing(type)
  if (verdict === 'allowed' || verdict === 'expired') return
  const message = `${agent} may not receive "${type}"; ${hintFor(gate, type)}`
  throw new FabricError(failureOfVerdict[verdict], message)
}

function notAllowed(
  { gate, session }: OpenLink,
  type: string,
  verdict: Exclude<Verdict, 'allowed'>,
): FabricError {
  const code = failureOfVerdict[verdict]
  const { agent } = session.peer
  if (verdict === 'expired') return new FabricError(code, `the certificate of ${agent} has expired`)
  const roles = session.roles.join(', ') || 'no role'
  const has = verdict === 'incapable' ? `, capabilities ${capabilityText(gate.capabilities)}` : ''
  const hint = hintFor(gate, type)
  return new FabricError(code, `${agent} (${roles}${has}) may not receive "${type}"; ${hint}`)
}

function hintFor(gate: Gate, type: string): string {
  return gate.missingRole('receives', type) ?? 'change its roles, its certificate or the policy'
}

/**
 * Returns false if the session has no room for more. The parameters are plain because this runs for
 * every message.
 */
export function post(
  link: Link,
  type: string,
  bytes: Uint8Array,
  options: DeliveryOptions,
): boolean {
  requireAllowed(link, type)
  link.notePosted(type)
  return link.session.post(type, bytes, options)
}

/** Returns the link if it has no room for more. */
export function postMany(
  link: Link,
  type: string,
  payloads: readonly Uint8Array[],
  options: DeliveryOptions,
): Link | undefined {
  requireAllowed(link, type)
  link.notePosted(type)
  return link.session.postMany(type, payloads, options) ? undefined : link
}

/** Splits payloads into batches that a session with an empty queue accepts whole. */
export function* batchesOf(payloads: readonly Uint8Array[]): Generator<readonly Uint8Array[]> {
  let start = 0
  let bytes = 0
  for (const [i, { length }] of payloads.entries()) {
    if (i > start && (bytes + length > batchBytesMax || i - start >= batchMessagesMax)) {
      yield payloads.slice(start, i)
      start = i
      bytes = 0
    }
    bytes += length
  }
  if (start < payloads.length) yield payloads.slice(start)
}

/** Resolves with the answer, decoded by its type. The parameters are plain, as above. */
export function ask(
  link: OpenLink,
  type: string,
  bytes: Uint8Array,
  options: DeliveryOptions & RequestOptions,
  types: MessageTypes,
): Promise<Received> {
  requireAllowed(link, type)
  return askUnguarded(link, type, bytes, options, types)
}

/** Sends a control request between agents, to which permissions do not apply. */
export function askUnguarded(
  link: OpenLink,
  type: string,
  bytes: Uint8Array,
  options: DeliveryOptions & RequestOptions,
  types: MessageTypes,
): Promise<Received> {
  return answerOf(link, type, link.session.request(type, bytes, options), types)
}

/** Decodes the response to a request of this type. */
export function answerOf(
  link: OpenLink,
  type: string,
  awaited: Promise<IncomingMessage>,
  types: MessageTypes,
): Promise<Received> {
  return awaited.then(
    (response) => readAnswer(link, response, types),
    (error: unknown) => {
      throw failureOf(type, error)
    },
  )
}

export function readAnswer(
  link: OpenLink,
  response: IncomingMessage,
  types: MessageTypes,
): Received {
  const { type, kind, timestampMs, priority } = response
  const decoded = types.get(type)?.decode(withoutTextMark(types, type, response.payload))
  if (decoded?.ok !== true) {
    const fault = decoded?.fault ?? 'its type is not registered'
    throw new FabricError('FABRIC_PAYLOAD', `cannot decode the answer of type ${type}: ${fault}`)
  }
  return {
    type,
    payload: decoded.value,
    from: link.session.peer.agent,
    kind,
    timestampMs,
    priority,
  }
}

/**
 * Translates a failure that the peer has reported into a local error. Other errors are returned as
 * they are.
 */
export function failureOf(type: string, error: unknown): unknown {
  if (!(error instanceof RequestFailure)) return error
  const code = failureOfNumber(error.remoteCode)
  const message = `the request "${type}" failed at the peer: ${error.remoteMessage}`
  const { reason = reasonOfEarlierFailure(code, error.remoteMessage), data } = error
  return new FabricError(code, message, { cause: error, kind: 'recoverable', reason, data })
}
