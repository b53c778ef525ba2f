// Raft keeps values of any type that a program has passed, and commands know only bytes.

import { isBytes, utf8Encode } from '@myelin/base'

/** A text becomes its UTF-8, and what is neither that nor bytes becomes JSON. */
export function valueBytes(value: unknown): Uint8Array {
  if (isBytes(value)) return value
  if (typeof value === 'string') return utf8Encode(value)
  return utf8Encode(
    JSON.stringify(value, (_key, one) => (typeof one === 'bigint' ? `${one}` : one)),
  )
}
