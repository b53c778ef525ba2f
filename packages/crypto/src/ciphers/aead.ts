// Authenticated encryption with node:crypto, with one interface for all algorithms.
// ChaCha20-Poly1305 (RFC 8439), AES-256-GCM (NIST SP 800-38D, 96-bit nonces only), AES-256-GCM-SIV
// (RFC 8452) and XChaCha20-Poly1305 (draft-irtf-cfrg-xchacha-03 §2.3: HChaCha20 derives a subkey,
// RFC 8439 does the rest).
//
// Encrypted bytes are ciphertext ‖ tag (16 bytes). `open` returns undefined for a forgery. Keys and
// nonces with the wrong length are a mistake of the caller and throw. The caller has to make sure
// that no nonce is used twice with the same key.
//
// For the two record ciphers, the OpenSSL of Node.js is called directly if possible
// (openssl-aead.ts), and short messages with ChaCha20-Poly1305 are encrypted in WebAssembly
// (chacha-wasm.ts). Everything else uses node:crypto. Each engine is compared with node:crypto when
// it is first used, and is not used if the results differ. FIPS mode uses none of them.

import { equalBytes, utf8Encode } from '@myelin/base'
import { hchacha } from '@noble/ciphers/chacha.js'
import { createCipheriv, createDecipheriv, hasOpenssl } from '#platform'
import { requireLength } from '../errors.ts'
import { isFipsMode, refuseInFipsMode } from '../fips-mode.ts'
import { aeadTagBytes } from '../limits.ts'
import { type ChaChaWasm, chachaWasmEngine } from './chacha-wasm.ts'
import {
  type AeadEngine,
  engineAdBytesMax,
  engineBytesMax,
  opensslEngines,
} from './openssl-aead.ts'

/** The name of an algorithm. */
export type AeadName = 'chacha20-poly1305' | 'aes-256-gcm' | 'xchacha20-poly1305'

/** An algorithm for authenticated encryption. */
export interface Aead<Name extends string = AeadName> {
  readonly name: Name
  readonly keyBytes: 32
  readonly nonceBytes: number
  readonly tagBytes: 16
  /** Returns ciphertext ‖ tag in new memory. */
  seal(key: Uint8Array, nonce: Uint8Array, plaintext: Uint8Array, ad: Uint8Array): Uint8Array
  /**
   * Returns the plaintext in new memory, or undefined if the input was changed or forged. It may use
   * `spare` instead of new memory, if that has exactly the length of the plaintext.
   */
  open(
    key: Uint8Array,
    nonce: Uint8Array,
    sealed: Uint8Array,
    ad: Uint8Array,
    spare?: Uint8Array,
  ): Uint8Array | undefined
  /**
   * Writes ciphertext ‖ tag to `target` at `offset` and returns their length. `plaintext` may be a
   * part of `target`, overlapping or not.
   */
  sealInto(
    key: Uint8Array,
    nonce: Uint8Array,
    plaintext: Uint8Array,
    ad: Uint8Array,
    target: Uint8Array,
    offset: number,
  ): number
}

/** The only one of these ciphers that a FIPS provider has. */
const fipsName = 'aes-256-gcm'
const tagOptions = { authTagLength: aeadTagBytes } as const

/** ChaCha20-Poly1305 (RFC 8439). */
export const chacha20Poly1305: Aead<'chacha20-poly1305'> = aeadOf('chacha20-poly1305', 12)
/** AES-256-GCM with 96-bit nonces. */
export const aes256Gcm: Aead<'aes-256-gcm'> = aeadOf('aes-256-gcm', 12)
/**
 * Resistant to repeated nonces, for keys whose nonces cannot be counted, such as keys that encrypt
 * other keys at rest.
 */
export const aes256GcmSiv: Aead<'aes-256-gcm-siv'> = aeadOf('aes-256-gcm-siv', 12)

/** XChaCha20-Poly1305, whose long nonces can be random. */
export const xchacha20Poly1305: Aead<'xchacha20-poly1305'> = {
  name: 'xchacha20-poly1305',
  keyBytes: 32,
  nonceBytes: 24,
  tagBytes: 16,
  seal(key, nonce, plaintext, ad) {
    const sealed = new Uint8Array(plaintext.length + aeadTagBytes)
    this.sealInto(key, nonce, plaintext, ad, sealed, 0)
    return sealed
  },
  open(key, nonce, sealed, ad) {
    deriveXChaChaKey(key, nonce)
    const plaintext = chacha20Poly1305.open(subkey, subnonce, sealed, ad)
    subkeyWords.fill(0)
    return plaintext
  },
  sealInto(key, nonce, plaintext, ad, target, offset) {
    deriveXChaChaKey(key, nonce)
    const length = chacha20Poly1305.sealInto(subkey, subnonce, plaintext, ad, target, offset)
    subkeyWords.fill(0)
    return length
  },
}

const aeads: Readonly<Record<AeadName, Aead>> = {
  'chacha20-poly1305': chacha20Poly1305,
  'aes-256-gcm': aes256Gcm,
  'xchacha20-poly1305': xchacha20Poly1305,
}

/** Returns an algorithm by its name. */
export function aead(name: AeadName): Aead {
  return aeads[name]
}

function aeadOf<Name extends string>(name: Name, nonceBytes: number): Aead<Name> {
  const slow = nodeEngine(name)
  return {
    name,
    keyBytes: 32,
    nonceBytes,
    tagBytes: 16,
    seal(key, nonce, plaintext, ad) {
      const sealed = new Uint8Array(plaintext.length + aeadTagBytes)
      this.sealInto(key, nonce, plaintext, ad, sealed, 0)
      return sealed
    },
    open(key, nonce, sealed, ad, spare) {
      checkUse(name, nonceBytes, key, nonce)
      if (sealed.length < aeadTagBytes) return undefined
      return (engineFor(name, sealed, ad) ?? slow).open(key, nonce, sealed, ad, spare)
    },
    sealInto(key, nonce, plaintext, ad, target, offset) {
      checkUse(name, nonceBytes, key, nonce)
      const engine = engineFor(name, plaintext, ad) ?? slow
      const source = overlapsAside(plaintext, target, offset) ? plaintext.slice() : plaintext
      engine.sealInto(key, nonce, source, ad, target, offset)
      return plaintext.length + aeadTagBytes
    },
  }
}

/** Uses any cipher of node:crypto, by its name there. */
export function nodeEngine(name: string): AeadEngine {
  // All ciphers use the same function of Node.js, whose types only know this form for GCM.
  const cipherName = name as 'aes-256-gcm'
  return {
    sealInto(key, nonce, plaintext, ad, target, offset) {
      const cipher = createCipheriv(cipherName, key, nonce, tagOptions)
      if (ad.length > 0) cipher.setAAD(ad)
      target.set(cipher.update(plaintext), offset)
      cipher.final()
      target.set(cipher.getAuthTag(), offset + plaintext.length)
    },
    open(key, nonce, sealed, ad) {
      const length = sealed.length - aeadTagBytes
      const decipher = createDecipheriv(cipherName, key, nonce, tagOptions)
      if (ad.length > 0) decipher.setAAD(ad)
      decipher.setAuthTag(sealed.subarray(length))
      try {
        const plaintext = decipher.update(sealed.subarray(0, length))
        decipher.final()
        // This is a plain view: the `slice` of a Buffer would share memory, that of a Uint8Array
        // copies.
        return new Uint8Array(plaintext.buffer, plaintext.byteOffset, plaintext.length)
      } catch {
        return undefined
      }
    },
    // OpenSSL wipes a context when it frees it.
    forget() {},
  }
}

/**
 * Returns ciphertext and tag, each in new memory. Use it for long messages, for which `sealInto`
 * would copy what the cipher has just written.
 */
export function sealApart(
  { name }: Aead,
  key: Uint8Array,
  nonce: Uint8Array,
  plaintext: Uint8Array,
  ad: Uint8Array,
): readonly [ciphertext: Uint8Array, tag: Uint8Array] {
  if (name !== fipsName) refuseInFipsMode(name)
  if (name === wasmName && chachaWasm()?.takes(plaintext.length, ad.length)) {
    const sealed = new Uint8Array(plaintext.length + aeadTagBytes)
    wasm?.sealInto(key, nonce, plaintext, ad, sealed, 0)
    return [sealed.subarray(0, plaintext.length), sealed.subarray(plaintext.length)]
  }
  const cipher = createCipheriv(name as 'aes-256-gcm', key, nonce, tagOptions)
  cipher.setAAD(ad)
  const ciphertext = cipher.update(plaintext)
  cipher.final()
  return [ciphertext, cipher.getAuthTag()]
}

type Engines = Readonly<Record<string, AeadEngine>>

let engines: Engines | undefined

/** Returns which engine encrypts and decrypts records in this process. */
export function aeadEngine(): 'openssl' | 'node:crypto' {
  return Object.hasOwn(allEngines(), 'aes-256-gcm') ? 'openssl' : 'node:crypto'
}

/** Whether short messages with ChaCha20-Poly1305 are encrypted and decrypted in WebAssembly. */
export function hasWasmAead(): boolean {
  return chachaWasm() !== undefined
}

/** Overwrites what the engines still contain of the last keys. */
export function forgetAeadKeys(): void {
  for (const engine of Object.values(engines ?? {})) engine.forget()
  wasm?.forget()
}

function engineFor(name: string, bytes: Uint8Array, ad: Uint8Array): AeadEngine | undefined {
  if (name === wasmName && chachaWasm()?.takes(bytes.length, ad.length)) return wasm
  if (bytes.length > engineBytesMax || ad.length > engineAdBytesMax) return undefined
  return allEngines()[name]
}

const wasmName = 'chacha20-poly1305'
let wasm: ChaChaWasm | undefined
let isWasmSought = false

function chachaWasm(): ChaChaWasm | undefined {
  if (isWasmSought) return wasm
  isWasmSought = true
  const found = isFipsMode() ? undefined : chachaWasmEngine()
  if (found !== undefined && agrees(found, nodeEngine(wasmName))) wasm = found
  return wasm
}

function allEngines(): Engines {
  engines ??= hasOpenssl && !isFipsMode() ? enginesThatAgree(opensslEngines() ?? {}) : {}
  return engines
}

/** Returns the engines whose results are the same as those of node:crypto. */
export function enginesThatAgree(found: Engines): Engines {
  const all = Object.entries(found)
  return Object.fromEntries(all.filter(([name, engine]) => agrees(engine, nodeEngine(name))))
}

/**
 * Whether the engine encrypts to the same bytes, decrypts them, and refuses a changed bit, for
 * lengths around the block size.
 */
function agrees(engine: AeadEngine, reference: AeadEngine): boolean {
  const key = Uint8Array.from({ length: 32 }, (_, i) => 7 * i)
  const nonce = Uint8Array.from({ length: 12 }, (_, i) => 5 * i)
  const ad = Uint8Array.from({ length: 10 }, (_, i) => 3 * i)
  return [0, 1, 16, 63, 1000].every((length) => {
    const plaintext = Uint8Array.from({ length }, (_, i) => 11 * i)
    const sealed = new Uint8Array(length + aeadTagBytes)
    const expected = new Uint8Array(length + aeadTagBytes)
    try {
      engine.sealInto(key, nonce, plaintext, ad, sealed, 0)
      reference.sealInto(key, nonce, plaintext, ad, expected, 0)
      const isSame = equalBytes(sealed, expected)
      const opened = engine.open(key, nonce, expected, ad)
      const isOpened = opened !== undefined && equalBytes(opened, plaintext)
      expected[length] = (expected[length] ?? 0) ^ 1
      return isSame && isOpened && engine.open(key, nonce, expected, ad) === undefined
    } catch {
      return false
    }
  })
}

/** OpenSSL can write in place or elsewhere, but not over bytes that it still has to read. */
function overlapsAside(plaintext: Uint8Array, target: Uint8Array, offset: number): boolean {
  if (plaintext.buffer !== target.buffer) return false
  const apart = plaintext.byteOffset - target.byteOffset - offset
  return apart !== 0 && Math.abs(apart) < plaintext.length
}

function checkUse(name: string, nonceBytes: number, key: Uint8Array, nonce: Uint8Array): void {
  if (name !== fipsName) refuseInFipsMode(name)
  if (key.length !== 32) requireLength(key, 32, `the key of ${name}`)
  if (nonce.length !== nonceBytes) requireLength(nonce, nonceBytes, `the nonce of ${name}`)
}

// Temporary memory of deriveXChaChaKey. Each use fills it, calls OpenSSL and wipes it
// synchronously.
const subkeyWords = new Uint32Array(8)
const subkey = new Uint8Array(subkeyWords.buffer)
const subnonce = new Uint8Array(12)
const keyWords = new Uint32Array(8)
const nonceWords = new Uint32Array(4)
/** The constant of RFC 8439 §2.3, as words in the byte order of the host. */
const sigma = new Uint32Array(utf8Encode('expand 32-byte k').slice().buffer)
const keyBytesView = new Uint8Array(keyWords.buffer)
const nonceBytesView = new Uint8Array(nonceWords.buffer)

/**
 * draft-irtf-cfrg-xchacha-03 §2.3: the subkey comes from the first 16 bytes, and the nonce is 0^4 ‖
 * the last 8.
 */
function deriveXChaChaKey(key: Uint8Array, nonce: Uint8Array): void {
  checkUse('xchacha20-poly1305', 24, key, nonce)
  keyBytesView.set(key)
  nonceBytesView.set(nonce.subarray(0, 16))
  hchacha(sigma, keyWords, nonceWords, subkeyWords)
  keyWords.fill(0)
  subnonce.set(nonce.subarray(16), 4)
}
