// Messages with JSON payloads (RFC 8259), for programs that need no codec of their own. `json` is
// always registered. `jsonType` makes a type with its own name and a check for received values.

import { checkedPredicate, err, ok, type Result, utf8Decode, utf8EncodePooled } from '@myelin/base'
import { checkOptions, is } from '@myelin/base/options'
import { parseExactJson, writeExactJson } from '../encoding/exact-json.ts'
import { UnfitValue } from '../encoding/plain-value.ts'
import { WireError } from '../errors.ts'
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
 * Makes a message type whose payload is JSON. A value that would arrive changed, such as a `Map` or `NaN`,
 * is refused with the path of its field. Text that a program in another language sends arrives as a string.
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
    const parsed = parseExactJson(text)
    if (!parsed.ok) return takesText && !jsonStart.test(text) && accepts(text) ? ok(text) : parsed
    return accepts(parsed.value) ? ok(parsed.value) : err('json_not_accepted')
  }
  markReaders.add(decode)
  return {
    name,
    decode,
    encode: (payload) => {
      const text = textOf(name, payload)
      const bytes = utf8EncodePooled(text)
      // The receiver checks what `toJSON` has made of the value.
      if (accepts(payload) || decode(bytes).ok) return bytes
      throw refusal(name, '; send plain JSON that the type accepts')
    },
  }
}

function textOf(name: string, value: unknown): string {
  try {
    return writeExactJson(value)
  } catch (cause) {
    if (cause instanceof UnfitValue) throw refusal(name, `${cause.at}: ${cause.message}`)
    throw refusal(name, ': reading it has thrown an exception', cause)
  }
}

function refusal(name: string, reason: string, cause?: unknown): WireError {
  const message = `the value is not a valid payload of ${name}${reason}`
  return new WireError('WIRE_PAYLOAD_INVALID', message, cause)
}
