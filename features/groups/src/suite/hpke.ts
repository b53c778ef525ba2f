// Hybrid public-key encryption in base mode with one message per context (RFC 9180 §5.1, §6.1), in
// the form that the MLS library needs. Failed decryption throws here, and the callers turn that
// into a fault.

import { concatBytes, emptyBytes, kib, type Random, utf8Encode } from '@myelin/base'
import { hpkeExpand, hpkeExtract, hpkeSchedule, wipe } from '@myelin/crypto'
import type { Hpke, PrivateKey, PublicKey } from 'ts-mls/crypto/hpke.js'
import { compareBytes, createCipheriv, createDecipheriv } from '#platform'
import { GroupError } from '../errors.ts'
import { hashBytes, kdfOf, type SuiteHash } from './hashes.ts'
import type { Kem } from './kem.ts'

export type SuiteAead = 'aes-128-gcm' | 'aes-256-gcm' | 'chacha20-poly1305'

interface AeadFacts {
  /** RFC 9180 §7.3. */
  readonly id: number
  readonly keyBytes: number
}

const aeads: Readonly<Record<SuiteAead, AeadFacts>> = {
  'aes-128-gcm': { id: 0x0001, keyBytes: 16 },
  'aes-256-gcm': { id: 0x0002, keyBytes: 32 },
  'chacha20-poly1305': { id: 0x0003, keyBytes: 32 },
}

/** RFC 9180 §7.2. */
const kdfIds: Readonly<Record<SuiteHash, number>> = { sha256: 1, sha384: 2, sha512: 3 }

const nonceBytes = 12
const largeInfoBytes = 64 * kib
const tagBytes = 16

export interface HpkeParts {
  readonly kem: Kem
  readonly kdf: SuiteHash
  readonly aead: SuiteAead
  readonly random: Random
}

export function hpke({ kem, kdf: hashName, aead, random }: HpkeParts): Hpke {
  const { id: aeadId, keyBytes } = aeads[aead]
  const ids = [kem.id, kdfIds[hashName], aeadId].flatMap((id) => [id >> 8, id & 0xff])
  const suite = concatBytes(utf8Encode('HPKE'), Uint8Array.from(ids))
  const kdf = kdfOf(hashName)

  // A Welcome encrypts for each new member with the same megabytes of public state. Comparing them
  // is faster than hashing.
  let lastInfo: { readonly info: Uint8Array; readonly hash: Uint8Array } | undefined
  const infoHashOf = (info: Uint8Array): Uint8Array => {
    if (lastInfo !== undefined && compareBytes(lastInfo.info, info) === 0) return lastInfo.hash
    const hash = hpkeExtract(suite, emptyBytes, 'info_hash', info, kdf)
    lastInfo = info.length < largeInfoBytes ? undefined : { info, hash }
    return hash
  }

  const secretsOf = (shared: Uint8Array, info: Uint8Array) => {
    const lengths = { key: keyBytes, base_nonce: nonceBytes }
    return hpkeSchedule(suite, shared, { infoHash: infoHashOf(info), lengths, kdf })
  }
  /** RFC 9180 §5.3. */
  const exported = (shared: Uint8Array, info: Uint8Array, context: Uint8Array, length: number) => {
    const lengths = { exp: hashBytes[hashName] }
    const { exp } = hpkeSchedule(suite, shared, { infoHash: infoHashOf(info), lengths, kdf })
    return hpkeExpand(suite, exp, 'sec', { info: context, length, kdf })
  }
  const encapsulate = (publicKey: PublicKey) => {
    const made = kem.encapsulate(bytesOf(publicKey), random)
    if (made === undefined) throw refused('the public key does not belong to this suite')
    return made
  }
  const decapsulate = (privateKey: PrivateKey, encapsulated: Uint8Array) => {
    const secret = kem.decapsulate(encapsulated, bytesOf(privateKey))
    if (secret === undefined) throw refused('the encapsulated key does not belong to this suite')
    return secret
  }
  const generate = () => {
    const seed = random.fill(new Uint8Array(kem.privateKeyBytes))
    const pair = kem.deriveKeyPair(seed)
    wipe(seed)
    return { privateKey: privateKey(pair.privateKey), publicKey: publicKey(pair.publicKey) }
  }
  return {
    keyLength: keyBytes,
    nonceLength: nonceBytes,
    async seal(to, plaintext, info, aad = emptyBytes) {
      const { encapsulated, secret } = encapsulate(to)
      const { key, base_nonce: nonce } = secretsOf(secret, info)
      const ct = encrypt(aead, key, nonce, aad, plaintext)
      wipe(key)
      return { ct, enc: encapsulated }
    },
    async open(by, kemOutput, ciphertext, info, aad = emptyBytes) {
      const { key, base_nonce: nonce } = secretsOf(decapsulate(by, kemOutput), info)
      try {
        return decrypt(aead, key, nonce, aad, ciphertext)
      } finally {
        wipe(key)
      }
    },
    async exportSecret(to, exporterContext, length, info) {
      const { encapsulated, secret } = encapsulate(to)
      return { enc: encapsulated, secret: exported(secret, info, exporterContext, length) }
    },
    async importSecret(by, exporterContext, kemOutput, length, info) {
      return exported(decapsulate(by, kemOutput), info, exporterContext, length)
    },
    importPrivateKey: async (bytes) => privateKey(padded(bytes, kem.privateKeyBytes)),
    importPublicKey: async (bytes) => publicKey(bytes),
    exportPublicKey: async (key) => bytesOf(key),
    exportPrivateKey: async (key) => bytesOf(key),
    encryptAead: async (key, nonce, aad, plaintext) =>
      encrypt(aead, key, nonce, aad ?? emptyBytes, plaintext),
    decryptAead: async (key, nonce, aad, ciphertext) =>
      decrypt(aead, key, nonce, aad ?? emptyBytes, ciphertext),
    async deriveKeyPair(input) {
      const pair = kem.deriveKeyPair(input)
      return { privateKey: privateKey(pair.privateKey), publicKey: publicKey(pair.publicKey) }
    },
    generateKeyPair: async () => generate(),
  }
}

// The library passes keys on without using them, but their type is that of WebCrypto.

function publicKey(bytes: Uint8Array): PublicKey {
  return { type: 'public', bytes } as unknown as PublicKey
}

function privateKey(bytes: Uint8Array): PrivateKey {
  return { type: 'private', bytes } as unknown as PrivateKey
}

function bytesOf(key: PublicKey | PrivateKey): Uint8Array {
  return (key as unknown as { readonly bytes: Uint8Array }).bytes
}

/** Some programs omit the leading zeros of P-521 scalars. */
export function padded(bytes: Uint8Array, length: number): Uint8Array {
  return bytes.length >= length ? bytes : concatBytes(new Uint8Array(length - bytes.length), bytes)
}

function encrypt(
  aead: SuiteAead,
  key: Uint8Array,
  nonce: Uint8Array,
  aad: Uint8Array,
  plaintext: Uint8Array,
): Uint8Array {
  // All ciphers use the same function of Node.js, whose types only know this form for GCM.
  const cipher = createCipheriv(aead as 'aes-256-gcm', key, nonce, { authTagLength: tagBytes })
  cipher.setAAD(aad)
  const body = cipher.update(plaintext)
  cipher.final()
  return concatBytes(body, cipher.getAuthTag())
}

function decrypt(
  aead: SuiteAead,
  key: Uint8Array,
  nonce: Uint8Array,
  aad: Uint8Array,
  sealed: Uint8Array,
): Uint8Array {
  if (sealed.length < tagBytes) throw refused('the ciphertext is shorter than its tag')
  const options = { authTagLength: tagBytes }
  const decipher = createDecipheriv(aead as 'aes-256-gcm', key, nonce, options)
  decipher.setAAD(aad)
  decipher.setAuthTag(sealed.subarray(-tagBytes))
  const plaintext = decipher.update(sealed.subarray(0, -tagBytes))
  decipher.final()
  return new Uint8Array(plaintext)
}

function refused(message: string): GroupError {
  return new GroupError('GROUP_CIPHERTEXT', message)
}
