// Calls SHA-256 of OpenSSL in Node.js directly, like HMAC (openssl-hmac.ts). Receipts and logs hash
// a few dozen bytes at a time, and the buffer that node:crypto creates for each result costs more
// than the hash. If OpenSSL cannot be reached, node:crypto is used instead.
//
// SHA256_Update processes whole blocks at once. A message that was padded here (FIPS 180-4 §5.1.1)
// consists of whole blocks, so the hash is then the state: eight words at the beginning of
// SHA256_CTX. Native code does not check lengths. State and blocks are in one buffer that lives as
// long as the engine.

import { loadNodeFfi, type NodeFfi } from '@myelin/base/system'

/** Returns the hash of `data` and `more`, or undefined if they are too long. */
export type HashEngine = (
  data: Uint8Array,
  more?: Uint8Array,
) => Uint8Array<ArrayBuffer> | undefined

/** For longer data, hashing takes more time than node:crypto adds. */
export const engineDataBytesMax = 8192
const hashBytes = 32
const blockBytes = 64
/** One bit and the length of the message. */
const paddingBytesMin = 9
/** More than SHA256_CTX, which has 112 bytes. */
const stateBytes = 256

const address = 'pointer'
const definitions = {
  SHA256_Init: { arguments: [address], return: 'int32' },
  SHA256_Update: { arguments: [address, address, 'uint64'], return: 'int32' },
} as const

/** Returns undefined if it is not available. */
export function opensslSha256(): HashEngine | undefined {
  const ffi = loadNodeFfi()
  return ffi === undefined ? undefined : sha256Over(ffi)
}

export function sha256Over(ffi: NodeFfi): HashEngine | undefined {
  try {
    // Functions are valid as long as the library is referenced, which the engine's closure does.
    const library = ffi.dlopen(null, definitions)
    const { SHA256_Init, SHA256_Update } = library.functions
    const scratch = new Uint8Array(stateBytes + engineDataBytesMax + 2 * blockBytes)
    const view = new DataView(scratch.buffer)
    const words = new Uint32Array(scratch.buffer, 0, hashBytes / 4)
    const state = ffi.getRawPointer(scratch)
    const blocks = state + BigInt(stateBytes)
    if (SHA256_Init(state) !== 1) return undefined
    const initial = words.slice()
    return (data, more) => {
      const length = data.length + (more?.length ?? 0)
      if (length > engineDataBytesMax) return undefined
      const padded = Math.ceil((length + paddingBytesMin) / blockBytes) * blockBytes
      scratch.set(data, stateBytes)
      if (more !== undefined) scratch.set(more, stateBytes + data.length)
      scratch[stateBytes + length] = 0x80
      view.setUint32(stateBytes + padded - 4, length * 8)
      const done = SHA256_Update(state, blocks, BigInt(padded))
      const hash = new Uint8Array(hashBytes)
      for (let i = 0; i < words.length; i += 1) {
        const word = words[i] as number
        const at = 4 * i
        hash[at] = word >>> 24
        hash[at + 1] = word >>> 16
        hash[at + 2] = word >>> 8
        hash[at + 3] = word
        words[i] = initial[i] as number
      }
      // The next padding needs zeros, and nothing of the message must remain.
      scratch.fill(0, stateBytes, stateBytes + padded)
      return done === 1 ? hash : undefined
    }
  } catch {
    return undefined
  }
}
