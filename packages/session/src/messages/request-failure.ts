// A response that reports a failure: code(u16) · text, and from version 2 on FF · JSON if it has a
// reason. The code belongs to the application, and nothing reveals internal details.

import {
  ByteReader,
  concatBytes,
  type ErrorReason,
  parseBoundedJson,
  readReason,
  utf8Decode,
  utf8Encode,
  utf8Length,
} from '@myelin/base'
import { SessionError } from '../errors.ts'

const textBytesMax = 1024
/** UTF-8 never has this byte. */
const reasonMark = 0xff
const reasonBytesMax = 1024

export interface Failure {
  readonly code: number
  readonly message: string
  readonly why: ErrorReason | undefined
}

/** Thrown for a request whose handler has reported a failure. */
export class RequestFailure extends SessionError {
  /** The number that the peer's application has chosen. */
  readonly remoteCode: number
  /** The peer's explanation. */
  readonly remoteMessage: string

  constructor(remoteCode: number, remoteMessage: string, why?: ErrorReason) {
    super('SESSION_REQUEST_FAILED', `the request failed at the peer: ${remoteMessage}`, {
      kind: 'recoverable',
      ...why,
    })
    this.remoteCode = remoteCode
    this.remoteMessage = remoteMessage
  }
}

const encoder = new TextEncoder()

/**
 * The last encoded failure. A refused peer decides how often it is refused, and mostly gets the
 * same answer.
 */
let latest: { readonly code: number; readonly message: string; readonly payload: Uint8Array } = {
  code: -1,
  message: '',
  payload: new Uint8Array(0),
}

/** The result may be shared with earlier calls, so do not change it. */
export function encodeFailure(code: number, message: string): Uint8Array {
  if (latest.code === code && latest.message === message) return latest.payload
  const payload = encode(code, message)
  latest = { code, message, payload }
  return payload
}

/** Data that is too large is left out. */
export function withReason(failure: Uint8Array, why: ErrorReason): Uint8Array {
  const { reason, data } = readReason(why)
  if (reason === undefined) return failure
  const whole = utf8Encode(JSON.stringify({ reason, data }))
  const json = whole.length <= reasonBytesMax ? whole : utf8Encode(JSON.stringify({ reason }))
  return concatBytes(failure, Uint8Array.of(reasonMark), json)
}

function encode(code: number, message: string): Uint8Array {
  // The text is cut between characters, so it never ends inside one.
  const payload = new Uint8Array(2 + Math.min(textBytesMax, utf8Length(message)))
  payload[0] = code >>> 8
  payload[1] = code
  const { written } = encoder.encodeInto(message, payload.subarray(2))
  return payload.subarray(0, 2 + written)
}

export function decodeFailure(payload: Uint8Array): RequestFailure {
  const reader = new ByteReader(payload)
  const code = reader.u16()
  const rest = reader.take(Math.min(reader.remaining, textBytesMax + 1 + reasonBytesMax))
  const markAt = rest.indexOf(reasonMark)
  const json = markAt < 0 ? undefined : utf8Decode(rest.subarray(markAt + 1))
  const parsed = json === undefined ? undefined : parseBoundedJson(json)
  const text = utf8Decode(rest.subarray(0, Math.min(parsed ? markAt : Infinity, textBytesMax)))
  return new RequestFailure(code, text ?? 'no reason given', readReason(parsed?.ok && parsed.value))
}
