// The counterpart of node.ts for browsers: hashes and ciphers of the packages of noble, in the form
// in which node:crypto offers them. Records are encrypted in WebAssembly, which is compared with the
// ciphers here before its first use.

import { concatBytes, recordBytesMax } from '@myelin/base'
import { chacha20poly1305 } from '@noble/ciphers/chacha.js'
import { argon2id } from '@noble/hashes/argon2.js'
import { hkdf } from '@noble/hashes/hkdf.js'
import { hmac } from '@noble/hashes/hmac.js'
import { sha256, sha512 } from '@noble/hashes/sha2.js'
import { sha3_256, shake256 } from '@noble/hashes/sha3.js'
import { missing } from './browser-keys.ts'

export {
  createPrivateKey,
  createPublicKey,
  decapsulate,
  diffieHellman,
  encapsulate,
  KeyObject,
  sign,
  verify,
} from './browser-keys.ts'

const tagBytes = 16

/** The longest record, with its tag: nothing in a browser is faster than WebAssembly. */
export const wasmAeadBytesMax: number = recordBytesMax + tagBytes

/** Those that sessions and mail need: others would only make the page larger. */
const hashes = { sha256, sha512, 'sha3-256': sha3_256 }
type HashName = keyof typeof hashes

export function hash(
  name: HashName | 'shake256',
  data: Uint8Array,
  options: 'buffer' | { readonly outputLength: number },
): Uint8Array {
  if (name !== 'shake256') return hashes[name](data)
  return shake256(data, typeof options === 'object' ? { dkLen: options.outputLength } : {})
}

export function createHmac(name: HashName, key: Uint8Array): ReturnType<typeof hmac.create> {
  return hmac.create(hashes[name], key)
}

export function hkdfSync(
  name: HashName,
  ikm: Uint8Array,
  salt: Uint8Array,
  info: Uint8Array,
  length: number,
): Uint8Array {
  return hkdf(hashes[name], ikm, salt, info, length)
}

interface Argon2Input {
  readonly message: Uint8Array
  readonly nonce: Uint8Array
  readonly memory: number
  readonly passes: number
  readonly parallelism: number
  readonly tagLength: number
}

export function argon2Sync(_name: 'argon2id', input: Argon2Input): Uint8Array {
  const { message, nonce, memory, passes, parallelism, tagLength } = input
  return argon2id(message, nonce, { t: passes, m: memory, p: parallelism, dkLen: tagLength })
}

/** Groups and vaults add AES-GCM when a page loads them. */
export const aeads: Partial<Record<string, Aead>> = { 'chacha20-poly1305': chacha20poly1305 }
type Aead = (
  key: Uint8Array,
  nonce: Uint8Array,
  ad?: Uint8Array,
) => Record<'encrypt' | 'decrypt', (bytes: Uint8Array) => Uint8Array>

/** One message: `update` is called once. */
class OneMessage {
  readonly #seal: (ad: Uint8Array | undefined) => ReturnType<Aead>
  #ad: Uint8Array | undefined
  #tag: Uint8Array = new Uint8Array(0)

  constructor(name: string, key: Uint8Array, nonce: Uint8Array) {
    const aead = aeads[name]
    if (aead === undefined) throw missing(name)
    this.#seal = (ad) => aead(key, nonce, ad)
  }

  setAAD(ad: Uint8Array): void {
    this.#ad = ad
  }

  getAuthTag(): Uint8Array {
    return this.#tag
  }

  setAuthTag(tag: Uint8Array): void {
    this.#tag = new Uint8Array(tag)
  }

  encrypt(plaintext: Uint8Array): Uint8Array {
    const sealed = this.#seal(this.#ad).encrypt(plaintext)
    this.#tag = sealed.slice(-tagBytes)
    return sealed.subarray(0, -tagBytes)
  }

  /** Throws for a forgery, where node:crypto waits for `final`. */
  decrypt(ciphertext: Uint8Array): Uint8Array {
    return this.#seal(this.#ad).decrypt(concatBytes(ciphertext, this.#tag))
  }

  final(): void {}
}

interface Cipher extends OneMessage {
  update(bytes: Uint8Array): Uint8Array
}

export function createCipheriv(name: string, key: Uint8Array, nonce: Uint8Array): Cipher {
  const message = new OneMessage(name, key, nonce)
  return Object.assign(message, { update: (bytes: Uint8Array) => message.encrypt(bytes) })
}

export function createDecipheriv(name: string, key: Uint8Array, nonce: Uint8Array): Cipher {
  const message = new OneMessage(name, key, nonce)
  return Object.assign(message, { update: (bytes: Uint8Array) => message.decrypt(bytes) })
}

/** The lengths are equal. */
export function timingSafeEqual(a: Uint8Array, b: Uint8Array): boolean {
  let difference = 0
  for (let i = 0; i < a.length; i += 1) difference |= (a[i] as number) ^ (b[i] as number)
  return difference === 0
}

export function pbkdf2Sync(): never {
  throw missing('FIPS mode')
}

export const generateKeyPairSync: () => never = pbkdf2Sync

export function createHash(): never {
  throw missing('hashing in pieces')
}

export const getFips = (): 0 => 0

export const hasOpenssl: boolean = false
