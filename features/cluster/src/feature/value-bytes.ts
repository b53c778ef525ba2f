// Raft keeps values of any type that a program has passed, and commands know only bytes.

import { equalBytes, isBytes, utf8Encode } from '@myelin/base'
import { encodeExactMsgpack, encodeMsgpack } from '@myelin/wire'
import { namingField } from '@myelin/wire/values'
import { refusal } from '../call-errors.ts'

/** Throws for a value that would not come back the same from the log, which has plain MessagePack. */
export function requireExactValue(value: unknown): void {
  namingField((field) => {
    if (!equalBytes(encodeExactMsgpack(field), encodeMsgpack(field)))
      throw refusal('value', '-0 and bigints below 2^53 would change, so pass bytes')
  }, value)
}

/** A text becomes its UTF-8, and what is neither that nor bytes becomes JSON. */
export function valueBytes(value: unknown): Uint8Array {
  if (isBytes(value)) return value
  if (typeof value === 'string') return utf8Encode(value)
  return utf8Encode(
    JSON.stringify(value, (_key, one) => (typeof one === 'bigint' ? `${one}` : one)),
  )
}
