// AES key wrap (RFC 3394): a key that was created for one bundle travels with it, encrypted with a
// key that both sides have.

import { createCipheriv, createDecipheriv } from 'node:crypto'
import { DtnError } from '../errors.ts'

const initialValue = new Uint8Array(8).fill(0xa6)

/** Throws `DTN_SECURITY` if the wrapping key is not an AES key. */
export function wrapKey(wrappingKey: Uint8Array, key: Uint8Array): Uint8Array {
  const name = cipherName(wrappingKey)
  if (name === undefined || key.length < 16 || key.length % 8 !== 0) {
    throw new DtnError('DTN_SECURITY', 'the wrapping key must have 16, 24 or 32 bytes', {
      kind: 'usage',
    })
  }
  return new Uint8Array(createCipheriv(name, wrappingKey, initialValue).update(key))
}

/** Returns undefined if this key has not wrapped it. */
export function unwrapKey(wrappingKey: Uint8Array, wrapped: Uint8Array): Uint8Array | undefined {
  const name = cipherName(wrappingKey)
  if (name === undefined || wrapped.length < 24 || wrapped.length > 128) return undefined
  try {
    return new Uint8Array(createDecipheriv(name, wrappingKey, initialValue).update(wrapped))
  } catch {
    return undefined
  }
}

function cipherName({ length }: Uint8Array): string | undefined {
  return length === 16 || length === 24 || length === 32 ? `aes${length * 8}-wrap` : undefined
}
