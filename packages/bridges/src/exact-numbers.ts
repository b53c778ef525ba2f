// A payload is decoded and encoded again on its way, and JSON.parse rounds numbers in silence.

import { utf8Decode } from '@myelin/base'
import { parseExactJson } from '@myelin/command'

/** Only a number with so many digits, or with an exponent, can change. */
const suspect = /[\d.]{16}|\de/i

/** Whether the bytes are JSON with a number that 64-bit floating point cannot hold. */
export function hasInexactNumber(bytes: Uint8Array): boolean {
  const text = utf8Decode(bytes) ?? ''
  try {
    if (suspect.test(text)) parseExactJson(text)
    return false
  } catch {
    return true
  }
}
