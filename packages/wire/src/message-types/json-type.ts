// Messages with JSON payloads (RFC 8259), for programs that need no codec of their own. `json` is
// always registered. `jsonType` makes a type with its own name and a check for received values.

import {
  checkedPredicate,
  err,
  isJsonTooDeep,
  jsonDepthMax,
  ok,
  parseBoundedJson,
  type Result,
  utf8Decode,
  utf8EncodePooled,
} from '@myelin/base'
import { checkOptions, is } from '@myelin/base/options'
import { refusedField } from '../encoding/refused-field.ts'
import { WireError } from '../errors.ts'
import { warnOfEmptied } from './emptied-value.ts'
import type { MessageType } from './message-types.ts'
import { markReaders, textMark } from './text-payload.ts'

/** Without the mark, this is broken JSON and no text. */
const jsonStart = /^[ \t\r\n\ufeff]*(?:["[{]|(?:NaN|-?Infinity)?$)/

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
 * objects can be nested 256 deep. Text that a program in another language sends arrives as a string.
 */
export function jsonType<Payload = unknown>(
  options: JsonTypeOptions<Payload>,
): MessageType<Payload> {
  checkOptions('jsonType', options, { name: is.text, accepts: is.callback })
  const { name, accepts: given } = options
  const accepts =
    checkedPredicate(`accepts of ${name}`, given) ?? ((_value): _value is Payload => true)
  const decode = (bytes: Uint8Array): Result<Payload, string> => {
    const text = utf8Decode(bytes)
    if (text === undefined) return err('json_malformed')
    // All languages know that the type `json` is JSON.
    const takesText = name !== 'json'
    if (takesText && text.endsWith(textMark)) {
      const marked = text.slice(0, -textMark.length)
      if (accepts(marked)) return ok(marked)
    }
    const parsed = parseBoundedJson(text)
    if (!parsed.ok) return takesText && !jsonStart.test(text) && accepts(text) ? ok(text) : parsed
    return accepts(parsed.value) ? ok(parsed.value) : err('json_not_accepted')
  }
  markReaders.add(decode)
  return {
    name,
    decode,
    encode: (payload) => {
      let text = textOf(payload)
      // The receiver checks what `toJSON` has made of the value.
      if (text !== undefined && !accepts(payload) && !accepts(JSON.parse(text))) text = undefined
      if (text !== undefined && !isJsonTooDeep(text)) {
        warnOfEmptied(name, payload, text)
        return utf8EncodePooled(text)
      }
      const depth = text === undefined ? '' : `, nested at most ${jsonDepthMax} deep`
      throw new WireError(
        'WIRE_PAYLOAD_INVALID',
        `the value is not a valid payload of ${name}${refusedField(payload, JSON.stringify)}; send plain JSON that the type accepts${depth}`,
      )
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
