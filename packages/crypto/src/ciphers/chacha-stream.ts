// ChaCha20 without a tag (RFC 8439 §2.4), for constructions that protect their bytes in another way.
// It calls OpenSSL directly, like the record ciphers (openssl-aead.ts). Otherwise it takes
// ChaCha20-Poly1305, whose ciphertext is the same, and leaves out the tag.
//
// Native code does not check lengths. Key, nonce and data are copied into one buffer that lives as
// long as the engine, and are wiped there. The context keeps the last key until the next call.

import { loadNodeFfi, type NodeFfi } from '@myelin/base/system'
import { requireLength } from '../errors.ts'
import { refuseInFipsMode } from '../fips-mode.ts'
import { chacha20Poly1305 } from './aead.ts'
import { checkedEngine, type KeystreamCipher, type KeystreamEngine } from './openssl-keystream.ts'

const [address, int] = ['pointer', 'int32'] as const
const definitions = {
  EVP_chacha20: { arguments: [], return: address },
  EVP_CIPHER_CTX_new: { arguments: [], return: address },
  EVP_CipherInit_ex: { arguments: [address, address, address, address, address, int], return: int },
  EVP_CipherUpdate: { arguments: [address, address, address, address, int], return: int },
} as const

const none = 0n
const [keyBytes, nonceBytes] = [32, 12]
const engineBytesMax = 4096
/** The layout of the temporary memory. OpenSSL takes counter and nonce as one value. */
const [keyAt, counterAt, nonceAt, lengthAt, dataAt] = [0, 32, 36, 48, 64] as const

export const chacha20: KeystreamCipher = {
  ivBytes: nonceBytes,
  blockBytes: 64,
  engineOver,
  addSlowly: addBySealing,
}

/** Null if it was looked for and not found. */
let engine: KeystreamEngine | null | undefined

/**
 * Adds the keystream from block 1 on to `bytes`, which encrypts and decrypts them. A pair of key and
 * nonce must be used only once, and changes of the result are not noticed.
 */
export function addChaCha20(key: Uint8Array, nonce: Uint8Array, bytes: Uint8Array): void {
  refuseInFipsMode('ChaCha20')
  requireLength(key, keyBytes, 'a ChaCha20 key')
  requireLength(nonce, nonceBytes, 'a ChaCha20 nonce')
  if (engine === undefined) engine = checkedEngine(chacha20, loadNodeFfi())
  if (engine?.(key, nonce, bytes) !== true) addBySealing(key, nonce, bytes)
}

function addBySealing(key: Uint8Array, nonce: Uint8Array, bytes: Uint8Array): void {
  const sealed = chacha20Poly1305.seal(key, nonce, bytes, new Uint8Array(0))
  bytes.set(sealed.subarray(0, bytes.length))
  sealed.fill(0)
}

function engineOver(ffi: NodeFfi): KeystreamEngine | undefined {
  // Functions are valid as long as the library is referenced, which the engine's closure does.
  const library = ffi.dlopen(null, definitions)
  const { EVP_chacha20, EVP_CIPHER_CTX_new, EVP_CipherInit_ex: begin } = library.functions
  const context = EVP_CIPHER_CTX_new()
  if (context === none || begin(context, EVP_chacha20(), none, none, none, 1) !== 1)
    return undefined
  const scratch = new Uint8Array(dataAt + engineBytesMax)
  const base = ffi.getRawPointer(scratch)
  const [counter, length, data] = [counterAt, lengthAt, dataAt].map(
    (offset) => base + BigInt(offset),
  ) as [bigint, bigint, bigint]
  return (key, nonce, bytes) => {
    if (bytes.length > engineBytesMax) return false
    const end = dataAt + bytes.length
    scratch.set(key, keyAt)
    scratch[counterAt] = 1
    scratch.set(nonce, nonceAt)
    scratch.set(bytes, dataAt)
    const isDone =
      begin(context, none, none, base, counter, 1) === 1 &&
      library.functions.EVP_CipherUpdate(context, data, length, data, bytes.length) === 1
    if (isDone) bytes.set(scratch.subarray(dataAt, end))
    scratch.fill(0, 0, end)
    return isDone
  }
}
