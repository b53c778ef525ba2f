// Messages with JSON payloads (RFC 8259), for programs that need no codec of their own. `json` is
// always registered. `jsonType` makes a type with its own name and a check for received values.

import {
  err,
  isJsonTooDeep,
  jsonDepthMax,
  ok,
  parseBoundedJson,
  type Result,
  utf8Decode,
  utf8EncodePooled,
} from '@myelin/base'
import { WireError } from '../errors.ts'
import type { MessageType } from './message-types.ts'

/** Options of `jsonType`. */
export interface JsonTypeOptions<Payload> {
  readonly name: string
  /**
   * Whether a value is a valid payload, because peers can send anything. By default all JSON is
   * accepted.
   */
  readonly accepts?: (value: unknown) => value is Payload
}

/**
 * Makes a message type whose payload is encoded with `JSON.stringify` and `JSON.parse`. Arrays and
 * objects can be nested 256 deep.
 */
export function jsonType<Payload = unknown>({
  name,
  accepts = (_value): _value is Payload => true,
}: JsonTypeOptions<Payload>): MessageType<Payload> {
  return {
    name,
    encode: (payload) => {
      const text = accepts(payload) ? textOf(payload) : undefined
      if (text !== undefined && !isJsonTooDeep(text)) return utf8EncodePooled(text)
      const depth = text === undefined ? '' : `, nested at most ${jsonDepthMax} deep`
      throw new WireError(
        'WIRE_PAYLOAD_INVALID',
        `the value is not a valid payload of ${name}; send plain JSON that the type accepts${depth}`,
      )
    },
    decode: (bytes): Result<Payload, string> => {
      const text = utf8Decode(bytes)
      if (text === undefined) return err('json_malformed')
      const parsed = parseBoundedJson(text)
      if (!parsed.ok) return parsed
      return accepts(parsed.value) ? ok(parsed.value) : err('json_not_accepted')
    },
  }
}

/**
 * Returns undefined for values that JSON cannot express: functions, big integers, circular
 * references.
 */
function textOf(value: unknown): string | undefined {
  try {
    return JSON.stringify(value)
  } catch {
    return undefined
  }
}
