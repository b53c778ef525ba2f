// Base32 of RFC 4648 §6 in small letters, for lengths that need no padding: multiples of 5 bytes.

import { base32nopad } from '@scure/base'

export function encodeBase32(bytes: Uint8Array): string {
  return base32nopad.encode(bytes).toLowerCase()
}

/** Returns undefined for other letters. */
export function decodeBase32(text: string): Uint8Array | undefined {
  if (!/^[a-z2-7]*$/.test(text)) return undefined
  return base32nopad.decode(text.toUpperCase())
}
