// Text from a program that does not know whether the receiver reads its type as JSON or as bytes
// (spec/sdk-protocol.md, "Text"). It is plain UTF-8. If it could be taken for JSON, a mark
// of white space follows it, which a JSON parser of an older agent skips.

import { utf8Decode } from '@myelin/base'
import { messageTypeIdCustomMin } from '../limits.ts'
import { isFeatureType } from './feature-types.ts'
import type { MessageTypes } from './message-types.ts'

export const textMark = ' \t\t \t  \t\t\t \t   \t'
const tab = 9

/** The `decode` functions that read the mark themselves. */
export const markReaders = new WeakSet<object>()
const texts = new WeakSet<Uint8Array>()

/** Returns what the codec of a type gets of a payload that has arrived: no mark, unless it reads it. */
export function withoutTextMark(
  types: Pick<MessageTypes, 'get'>,
  name: string,
  bytes: Uint8Array,
): Uint8Array {
  if (bytes[bytes.length - 1] !== tab || !utf8Decode(bytes)?.endsWith(textMark)) return bytes
  const { id = messageTypeIdCustomMin, decode } = types.get(name) ?? {}
  const isOfProgram = id >= messageTypeIdCustomMin && !isFeatureType(types, name)
  if (!isOfProgram || (decode !== undefined && markReaders.has(decode))) return bytes
  const text = bytes.subarray(0, -textMark.length)
  texts.add(text)
  return text
}

/** Whether `withoutTextMark` has removed the mark from these bytes. */
export function wasMarkedAsText(bytes: Uint8Array): boolean {
  return texts.has(bytes)
}
