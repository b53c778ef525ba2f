// Converts bytes to text and back: hex, base64 (RFC 4648 §4), base64url (§5) and UTF-8. The
// decoders return undefined for any text that is not in the exact form, so that two texts never
// mean the same bytes.

import { bytesOf, textOf } from '#platform'

export { isUtf8, utf8EncodePooled, utf8Length } from '#platform'

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
const encoder = new TextEncoder()

/** Encodes text as UTF-8. */
export function utf8Encode(text: string): Uint8Array {
  return encoder.encode(text)
}

/** Decodes UTF-8; returns undefined for malformed input. */
export function utf8Decode(bytes: Uint8Array): string | undefined {
  try {
    return decoder.decode(bytes)
  } catch {
    return undefined
  }
}

/** Encodes bytes as lower-case hex. */
export function hexEncode(bytes: Uint8Array): string {
  return textOf(bytes, 'hex')
}

/** Decodes hex; returns undefined for any other text. */
export function hexDecode(text: string): Uint8Array | undefined {
  if (text.length % 2 !== 0 || !/^[0-9a-fA-F]*$/.test(text)) return undefined
  return new Uint8Array(bytesOf(text, 'hex'))
}

/** Encodes bytes as base64url without padding. */
export function base64urlEncode(bytes: Uint8Array): string {
  return textOf(bytes, 'base64url')
}

/** Decodes base64url without padding; returns undefined for any other text. */
export function base64urlDecode(text: string): Uint8Array | undefined {
  if (!/^[A-Za-z0-9_-]*$/.test(text)) return undefined
  const bytes = bytesOf(text, 'base64url')
  // Encoding the bytes again reveals impossible lengths and spare bits that are not zero.
  return textOf(bytes, 'base64url') === text ? new Uint8Array(bytes) : undefined
}

/** Encodes bytes as base64 with padding. */
export function base64Encode(bytes: Uint8Array): string {
  return textOf(bytes, 'base64')
}

/** Decodes base64 with padding; returns undefined for any other text. */
export function base64Decode(text: string): Uint8Array | undefined {
  if (!/^[A-Za-z0-9+/]*={0,2}$/.test(text)) return undefined
  const bytes = bytesOf(text, 'base64')
  return textOf(bytes, 'base64') === text ? new Uint8Array(bytes) : undefined
}

/** Returns a character for each byte, which makes bytes the key of a Map. */
export function latin1Decode(bytes: Uint8Array): string {
  return textOf(bytes, 'latin1')
}

/** Returns the bytes of which `latin1Decode` made the text. */
export function latin1Encode(text: string): Uint8Array {
  return new Uint8Array(bytesOf(text, 'latin1'))
}
