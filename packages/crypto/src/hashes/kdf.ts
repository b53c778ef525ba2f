// Hashes, HMAC (RFC 2104), HKDF (RFC 5869) and keys from passphrases (Argon2id, RFC 9106) with
// node:crypto. For SHA-256 of short data, and for HMAC-SHA-256 and HKDF with it, OpenSSL is called
// directly if possible (openssl-sha256.ts, openssl-hmac.ts), except in FIPS mode.

import { concatBytes, equalBytes } from '@myelin/base'
import { argon2Sync, createHmac, hash, hasOpenssl, hkdfSync, pbkdf2Sync } from '#platform'
import { CryptoError } from '../errors.ts'
import { isFipsMode, refuseInFipsMode } from '../fips-mode.ts'
import {
  argon2MemoryKibMax,
  argon2ParallelismMax,
  argon2PassesMax,
  argon2SaltBytesMin,
  pbkdf2IterationsMax,
  pbkdf2IterationsMin,
  pbkdf2SaltBytesMin,
} from '../limits.ts'
import { wipe } from '../secrets/secret.ts'
import { type HmacEngine, opensslHmac } from './openssl-hmac.ts'
import { type HashEngine, opensslSha256 } from './openssl-sha256.ts'

/** The name of a hash. */
export type HashName = 'sha256' | 'sha512' | 'blake2s' | 'blake2b'

interface HashFunction {
  /** The name in OpenSSL. */
  readonly algorithm: string
  readonly outputBytes: 32 | 64
}

const hashes: Readonly<Record<HashName, HashFunction>> = {
  sha256: { algorithm: 'sha256', outputBytes: 32 },
  sha512: { algorithm: 'sha512', outputBytes: 64 },
  blake2s: { algorithm: 'blake2s256', outputBytes: 32 },
  blake2b: { algorithm: 'blake2b512', outputBytes: 64 },
}

/**
 * The longest info that OpenSSL's HKDF accepts through Node.js. For longer ones, the two steps of
 * RFC 5869 are done here.
 */
const hkdfInfoBytesMax = 1024
/**
 * A strict FIPS provider refuses shorter input as a weak key. Noise ends with an empty input, where
 * the salt is the secret, so the two steps are done here as well.
 */
const hkdfKeyBytesMin = 14

export function hashBytes(name: HashName): 32 | 64 {
  return hashes[name].outputBytes
}

/** Returns the digest of `data`. */
export function digest(name: HashName, data: Uint8Array): Uint8Array {
  return plain(hash(algorithmOf(name), data, 'buffer'))
}

/** Returns the SHA-256 of `data` and `more`, which need not be joined for this. */
export function sha256(data: Uint8Array, more?: Uint8Array): Uint8Array {
  hashEngine ??= (hasOpenssl && !isFipsMode() ? hashThatAgrees(opensslSha256()) : null) ?? null
  const all = () => (more === undefined ? data : concatBytes(data, more))
  return hashEngine?.(data, more) ?? digest('sha256', all())
}

/** Null if it was looked for and not found. */
let hashEngine: HashEngine | null | undefined

/**
 * Returns the engine if its results are the same as those of node:crypto, for lengths around the
 * block size.
 */
export function hashThatAgrees(found: HashEngine | undefined): HashEngine | undefined {
  const isSame = [0, 1, 55, 56, 63, 64, 65, 119, 120, 1000, 0].every((length) => {
    const data = Uint8Array.from({ length }, (_, i) => 11 * i)
    const hash = found?.(data)
    return hash !== undefined && equalBytes(hash, digest('sha256', data))
  })
  return isSame ? found : undefined
}

/** Returns the SHA-512 of `data`. */
export function sha512(data: Uint8Array): Uint8Array {
  return digest('sha512', data)
}

/** Returns the SHA3-256 of `data` (FIPS 202). */
export function sha3(data: Uint8Array): Uint8Array {
  return plain(hash('sha3-256', data, 'buffer'))
}

/** Returns the BLAKE2s hash without a key, 32 bytes (RFC 7693). */
export function blake2s(data: Uint8Array): Uint8Array {
  return digest('blake2s', data)
}

/** Returns the BLAKE2b hash without a key, 64 bytes (RFC 7693). */
export function blake2b(data: Uint8Array): Uint8Array {
  return digest('blake2b', data)
}

/** Returns the HMAC of the joined `parts`. */
export function hmac(name: HashName, key: Uint8Array, ...parts: readonly Uint8Array[]): Uint8Array {
  const fast = name === 'sha256' ? sha256Engine()?.(key, parts) : undefined
  return fast ?? nodeHmac(name, key, parts)
}

function nodeHmac(name: HashName, key: Uint8Array, parts: readonly Uint8Array[]): Uint8Array {
  const mac = createHmac(algorithmOf(name), key)
  for (const part of parts) mac.update(part)
  return plain(mac.digest())
}

/** Null if it was looked for and not found. */
let engine: HmacEngine | null | undefined

function sha256Engine(): HmacEngine | null {
  engine ??= (hasOpenssl && !isFipsMode() ? hmacThatAgrees(opensslHmac()) : null) ?? null
  return engine
}

/**
 * Returns the engine if its results are the same as those of node:crypto, for lengths around the
 * block size.
 */
export function hmacThatAgrees(found: HmacEngine | undefined): HmacEngine | undefined {
  const isSame = [0, 1, 32, 55, 56, 64, 65, 200].every((length) => {
    const key = Uint8Array.from({ length: Math.min(length, 64) }, (_, i) => 7 * i)
    const data = Uint8Array.from({ length }, (_, i) => 11 * i)
    const mac = found?.(key, [data.subarray(0, 1), data.subarray(1)])
    return mac !== undefined && equalBytes(mac, nodeHmac('sha256', key, [data]))
  })
  return isSame ? found : undefined
}

/** RFC 5869 §2.2. An empty salt stands for zeros. */
export function hkdfExtract(name: HashName, ikm: Uint8Array, salt: Uint8Array): Uint8Array {
  return hmac(name, salt.length === 0 ? new Uint8Array(hashBytes(name)) : salt, ikm)
}

/** RFC 5869 §2.3. `length` is at most 255 times the length of the hash. */
export function hkdfExpand(
  name: HashName,
  prk: Uint8Array,
  info: Uint8Array,
  length: number,
): Uint8Array {
  checkOutputLength(name, length)
  const out = new Uint8Array(length)
  let block: Uint8Array = new Uint8Array(0)
  for (let counter = 1, offset = 0; offset < length; counter += 1) {
    const next = hmac(name, prk, block, info, Uint8Array.of(counter))
    wipe(block)
    block = next
    out.set(block.subarray(0, length - offset), offset)
    offset += block.length
  }
  wipe(block)
  return out
}

/** RFC 5869, extract and then expand. */
export function hkdf(
  name: HashName,
  ikm: Uint8Array,
  salt: Uint8Array,
  info: Uint8Array,
  length: number,
): Uint8Array {
  checkOutputLength(name, length)
  const isInSteps = info.length > hkdfInfoBytesMax || ikm.length < hkdfKeyBytesMin
  if (isInSteps || (name === 'sha256' && sha256Engine() !== null)) {
    const prk = hkdfExtract(name, ikm, salt)
    const out = hkdfExpand(name, prk, info, length)
    wipe(prk)
    return out
  }
  return new Uint8Array(hkdfSync(algorithmOf(name), ikm, salt, info, length))
}

/** The cost of Argon2id. */
export interface PassphraseOptions {
  /** Memory in KiB, such as 65,536. */
  readonly memoryKib: number
  readonly passes: number
  readonly parallelism: number
}

/**
 * Derives a 32-byte key from a passphrase with Argon2id. It blocks for as long as the options
 * require.
 */
export function derivePassphraseKey(
  passphrase: Uint8Array,
  salt: Uint8Array,
  options: PassphraseOptions,
): Uint8Array {
  refuseInFipsMode('Argon2id')
  const { memoryKib, passes, parallelism } = options
  requireRange(memoryKib, 8 * parallelism, argon2MemoryKibMax, 'memoryKib')
  requireRange(passes, 1, argon2PassesMax, 'passes')
  requireRange(parallelism, 1, argon2ParallelismMax, 'parallelism')
  requireRange(salt.length, argon2SaltBytesMin, Number.MAX_SAFE_INTEGER, 'the length of the salt')
  return plain(
    argon2Sync('argon2id', {
      message: passphrase,
      nonce: salt,
      memory: memoryKib,
      passes,
      parallelism,
      tagLength: 32,
    }),
  )
}

/** Derives a 32-byte key from a passphrase with PBKDF2-HMAC-SHA-256 (NIST SP 800-132). It blocks. */
export function pbkdf2(passphrase: Uint8Array, salt: Uint8Array, iterations: number): Uint8Array {
  requireRange(iterations, pbkdf2IterationsMin, pbkdf2IterationsMax, 'iterations')
  requireRange(salt.length, pbkdf2SaltBytesMin, Number.MAX_SAFE_INTEGER, 'the length of the salt')
  return plain(pbkdf2Sync(passphrase, salt, iterations, 32, 'sha256'))
}

function algorithmOf(name: HashName): string {
  if (name === 'blake2s' || name === 'blake2b') refuseInFipsMode('BLAKE2')
  return hashes[name].algorithm
}

function checkOutputLength(name: HashName, length: number): void {
  requireRange(length, 0, 255 * hashes[name].outputBytes, `the output length of HKDF-${name}`)
}

function requireRange(value: number, least: number, most: number, what: string): void {
  if (Number.isSafeInteger(value) && value >= least && value <= most) return
  const message = `${what} is ${value}; use ${least} to ${most}`
  throw new CryptoError('CRYPTO_LENGTH', message, { kind: 'usage' })
}

function plain(buffer: Buffer): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length)
}
