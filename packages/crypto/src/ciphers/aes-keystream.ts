// The keystream of AES-256 in counter mode (NIST SP 800-38A §6.5) from any block on, so that a long one can be made
// piece by piece. It calls OpenSSL directly, like the record ciphers (openssl-aead.ts), because the new memory that
// node:crypto takes for each piece costs several times as much as the cipher. Otherwise it takes node:crypto.
//
// Native code does not check lengths. It gets one view as input and output, with the length of that view. The context
// has a key only during a call.

import { loadNodeFfi, type NodeFfi } from '@myelin/base/system'
import { createCipheriv } from '#platform'
import { requireLength } from '../errors.ts'
import { isFipsMode } from '../fips-mode.ts'
import { engineBytesMax } from './openssl-aead.ts'
import { checkedEngine, type KeystreamCipher, type KeystreamEngine } from './openssl-keystream.ts'

const [address, view, int] = ['pointer', 'buffer', 'int32'] as const
const definitions = {
  EVP_aes_256_ctr: { arguments: [], return: address },
  EVP_CIPHER_CTX_new: { arguments: [], return: address },
  EVP_CipherInit_ex: { arguments: [address, address, address, view, view, int], return: int },
  EVP_CipherUpdate: { arguments: [address, view, view, view, int], return: int },
} as const

const none = 0n
const [keyBytes, blockBytes] = [32, 16]

export const aesCounterMode: KeystreamCipher = {
  ivBytes: blockBytes,
  blockBytes,
  engineOver,
  addSlowly: encryptSlowly,
}

/** Null if it was looked for and not found. */
let engine: KeystreamEngine | null | undefined

/** Overwrites `bytes` with the keystream whose first counter block is the number `block`. The caller wipes them. */
export function fillAesKeystream(key: Uint8Array, block: number, bytes: Uint8Array): void {
  requireLength(key, keyBytes, 'an AES-256 key')
  const counter = new Uint8Array(blockBytes)
  new DataView(counter.buffer).setBigUint64(blockBytes - 8, BigInt(block))
  if (engine === undefined)
    engine = isFipsMode() ? null : checkedEngine(aesCounterMode, loadNodeFfi())
  if (engine?.(key, counter, bytes.fill(0)) !== true) encryptSlowly(key, counter, bytes.fill(0))
}

function encryptSlowly(key: Uint8Array, counter: Uint8Array, bytes: Uint8Array): void {
  const cipher = createCipheriv('aes-256-ctr', key, counter)
  const encrypted = cipher.update(bytes)
  cipher.final()
  bytes.set(encrypted)
  encrypted.fill(0)
}

function engineOver(ffi: NodeFfi): KeystreamEngine | undefined {
  // Functions are valid as long as the library is referenced, which the engine's closure does.
  const library = ffi.dlopen(null, definitions)
  const { EVP_aes_256_ctr, EVP_CIPHER_CTX_new, EVP_CipherInit_ex: begin } = library.functions
  const context = EVP_CIPHER_CTX_new()
  const [zeros, written] = [new Uint8Array(keyBytes), new Uint8Array(4)]
  if (context === none || begin(context, EVP_aes_256_ctr(), none, zeros, zeros, 1) !== 1)
    return undefined
  return (key, counter, bytes) => {
    if (bytes.length === 0 || bytes.length > engineBytesMax) return false
    const isDone =
      begin(context, none, none, key, counter, 1) === 1 &&
      library.functions.EVP_CipherUpdate(context, bytes, written, bytes, bytes.length) === 1
    begin(context, none, none, zeros, zeros, 1)
    return isDone
  }
}
