// Uses one private key many times, by calling OpenSSL in Node.js directly (EVP_PKEY_derive(3),
// EVP_PKEY_decapsulate(3)). For each use, node:crypto creates a context, and for X25519 an object
// for the key of the peer. Here both are made once.
//
// Native code does not check lengths. Pointers lead only into one buffer that lives as long as the
// key, to which the input is copied after its length was checked. It holds no secret between calls.

import type { NodeFfi } from '@myelin/base/system'
import { mlKem768CiphertextBytes, x25519Bytes } from '../limits.ts'

/** A private key in OpenSSL. Disposing wipes it. */
export interface OpensslKey extends Disposable {
  /** Returns the shared secret for a public key of X25519 or a ciphertext of ML-KEM; undefined if it is refused. */
  secretFor(input: Uint8Array): Uint8Array | undefined
}

const [address, int, size] = ['pointer', 'int32', 'uint64'] as const
const definitions = {
  d2i_AutoPrivateKey: { arguments: [address, address, 'int64'], return: address },
  EVP_PKEY_new_raw_public_key: { arguments: [int, address, address, size], return: address },
  EVP_PKEY_set1_encoded_public_key: { arguments: [address, address, size], return: int },
  EVP_PKEY_free: { arguments: [address], return: 'void' },
  EVP_PKEY_CTX_new: { arguments: [address, address], return: address },
  EVP_PKEY_CTX_free: { arguments: [address], return: 'void' },
  EVP_PKEY_derive_init: { arguments: [address], return: int },
  EVP_PKEY_derive_set_peer_ex: { arguments: [address, address, int], return: int },
  EVP_PKEY_derive: { arguments: [address, address, address], return: int },
  EVP_PKEY_decapsulate_init: { arguments: [address, address], return: int },
  EVP_PKEY_decapsulate: { arguments: [address, address, address, address, size], return: int },
  ERR_clear_error: { arguments: [], return: 'void' },
} as const

const none = 0n
/** NID_X25519 */
const x25519Number = 1034
const secretBytes = 32
/** The layout of the temporary memory. `word` is a length or a pointer that OpenSSL changes. */
const [secretAt, wordAt, inputAt] = [0, 32, 40] as const

/** Reads a key in PKCS #8, which still belongs to the caller. Returns undefined if OpenSSL cannot be used. */
export function opensslKey(
  ffi: NodeFfi,
  kind: 'x25519' | 'ml-kem-768',
  pkcs8: Uint8Array,
): OpensslKey | undefined {
  try {
    return new DirectKey(ffi, kind === 'x25519', pkcs8)
  } catch {
    return undefined
  }
}

const bind = (ffi: NodeFfi) => ffi.dlopen(null, definitions)

class DirectKey implements OpensslKey {
  /** Functions are valid as long as the library is referenced. */
  readonly #library: ReturnType<typeof bind>
  readonly #scratch = new Uint8Array(inputAt + mlKem768CiphertextBytes)
  readonly #word = new BigUint64Array(this.#scratch.buffer, wordAt, 1)
  readonly #at: Readonly<Record<'secret' | 'word' | 'input', bigint>>
  readonly #inputBytes: number
  #context: bigint
  /** The key of the peer, which each agreement overwrites. ML-KEM has none. */
  #peer: bigint = none

  constructor(ffi: NodeFfi, isCurve: boolean, pkcs8: Uint8Array) {
    this.#library = bind(ffi)
    const ssl = this.#library.functions
    const base = ffi.getRawPointer(this.#scratch)
    const at = { secret: base, word: base + BigInt(wordAt), input: base + BigInt(inputAt) }
    this.#at = at
    this.#inputBytes = isCurve ? x25519Bytes : mlKem768CiphertextBytes
    this.#scratch.set(pkcs8, inputAt)
    this.#word[0] = at.input
    const key = ssl.d2i_AutoPrivateKey(none, at.word, BigInt(pkcs8.length))
    this.#scratch.fill(0)
    this.#context = key === none ? none : ssl.EVP_PKEY_CTX_new(key, none)
    // The context has a reference of its own.
    ssl.EVP_PKEY_free(key)
    if (isCurve)
      this.#peer = ssl.EVP_PKEY_new_raw_public_key(
        x25519Number,
        none,
        at.input,
        BigInt(x25519Bytes),
      )
    const begin = (context: bigint) =>
      isCurve ? ssl.EVP_PKEY_derive_init(context) : ssl.EVP_PKEY_decapsulate_init(context, none)
    const isMade = this.#context !== none && (!isCurve || this.#peer !== none)
    const isReady = isMade && begin(this.#context) === 1
    // An error that stays in the queue of this thread would be blamed on the next call of node:crypto.
    ssl.ERR_clear_error()
    if (isReady) return
    this[Symbol.dispose]()
    throw new Error('OpenSSL does not take the key')
  }

  secretFor(input: Uint8Array): Uint8Array | undefined {
    const ssl = this.#library.functions
    const [context, peer, at, scratch] = [this.#context, this.#peer, this.#at, this.#scratch]
    if (context === none || input.length !== this.#inputBytes) return undefined
    const length = BigInt(input.length)
    scratch.set(input, inputAt)
    this.#word[0] = BigInt(secretBytes)
    // X25519 has no invalid public keys to check for, and a result of zeros is refused in any case.
    const isDone =
      peer === none
        ? ssl.EVP_PKEY_decapsulate(context, at.secret, at.word, at.input, length) === 1
        : ssl.EVP_PKEY_set1_encoded_public_key(peer, at.input, length) === 1 &&
          ssl.EVP_PKEY_derive_set_peer_ex(context, peer, 0) === 1 &&
          ssl.EVP_PKEY_derive(context, at.secret, at.word) === 1
    const secret = isDone ? scratch.slice(secretAt, secretBytes) : undefined
    scratch.fill(0, secretAt, secretBytes)
    if (!isDone) ssl.ERR_clear_error()
    return secret
  }

  [Symbol.dispose](): void {
    const ssl = this.#library.functions
    ssl.EVP_PKEY_CTX_free(this.#context)
    ssl.EVP_PKEY_free(this.#peer)
    this.#context = none
    this.#peer = none
  }
}
