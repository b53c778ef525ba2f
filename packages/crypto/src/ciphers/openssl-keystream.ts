// Loads a stream cipher that calls OpenSSL directly, and compares it with a slower way to the same bytes before it gets
// a secret (design/decisions/0008-openssl-called-directly.md).

import { equalBytes } from '@myelin/base'
import type { NodeFfi } from '@myelin/base/system'

/** Adds the keystream to `bytes` in place. Returns false if the caller has to take the slower way. */
export type KeystreamEngine = (key: Uint8Array, iv: Uint8Array, bytes: Uint8Array) => boolean

/** A stream cipher with keys of 256 bits. */
export interface KeystreamCipher {
  readonly ivBytes: number
  readonly blockBytes: number
  /** Throws if symbols are missing, and returns undefined if OpenSSL refuses the cipher. */
  engineOver(ffi: NodeFfi): KeystreamEngine | undefined
  addSlowly(key: Uint8Array, iv: Uint8Array, bytes: Uint8Array): void
}

const keyBytes = 32

/** Returns null if there is no engine, or if it differs from the slower way. It does not throw. */
export function checkedEngine(
  cipher: KeystreamCipher,
  ffi: NodeFfi | undefined,
): KeystreamEngine | null {
  if (ffi === undefined) return null
  try {
    const engine = cipher.engineOver(ffi)
    return engine !== undefined && agrees(engine, cipher) ? engine : null
  } catch {
    return null
  }
}

function agrees(engine: KeystreamEngine, cipher: KeystreamCipher): boolean {
  const { ivBytes, blockBytes } = cipher
  return [1, blockBytes - 1, blockBytes, blockBytes + 1, 1000].every((length) => {
    const key = Uint8Array.from({ length: keyBytes }, (_, i) => 7 * i + length)
    const iv = key.slice(0, ivBytes)
    const [ours, theirs] = [new Uint8Array(length), new Uint8Array(length)]
    cipher.addSlowly(key, iv, theirs)
    return engine(key, iv, ours) && equalBytes(ours, theirs)
  })
}
