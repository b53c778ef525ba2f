// The cipher suites of RFC 9420 §17.1, and X-Wing with AES-256-GCM, with node:crypto. The MLS
// library only provides the protocol. Private keys of agents are not part of a group's state:
// `signer` signs.
//
// The X-Wing suite has the number that the library uses (83), because IANA has not assigned one
// yet.

import type { Random } from '@myelin/base'
import { isAcceptableEd25519, verifyEd25519 } from '@myelin/crypto'
import {
  type CiphersuiteImpl,
  type CiphersuiteName,
  ciphersuites,
} from 'ts-mls/crypto/ciphersuite.js'
import type { Signature } from 'ts-mls/crypto/signature.js'
import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from '#platform'
import { GroupError } from '../errors.ts'
import { digest, expand, hashBytes, hmac, isMac, type SuiteHash } from './hashes.ts'
import { hpke, padded, type SuiteAead } from './hpke.ts'
import { dhKemP256, dhKemP384, dhKemP521, dhKemX448, dhKemX25519, type Kem, xWing } from './kem.ts'

type SignatureKind = 'ed25519' | 'ed448' | 'P-256' | 'P-384' | 'P-521'

interface SuiteFacts {
  readonly kem: Kem
  readonly aead: SuiteAead
  readonly hash: SuiteHash
  /** The hash of HPKE, if it differs. */
  readonly kdf?: SuiteHash
  readonly signature: SignatureKind
}

/** By the number on the wire. */
const suites: ReadonlyMap<number, SuiteFacts> = new Map<number, SuiteFacts>([
  [1, { kem: dhKemX25519, aead: 'aes-128-gcm', hash: 'sha256', signature: 'ed25519' }],
  [2, { kem: dhKemP256, aead: 'aes-128-gcm', hash: 'sha256', signature: 'P-256' }],
  [3, { kem: dhKemX25519, aead: 'chacha20-poly1305', hash: 'sha256', signature: 'ed25519' }],
  [4, { kem: dhKemX448, aead: 'aes-256-gcm', hash: 'sha512', signature: 'ed448' }],
  [5, { kem: dhKemP521, aead: 'aes-256-gcm', hash: 'sha512', signature: 'P-521' }],
  [6, { kem: dhKemX448, aead: 'chacha20-poly1305', hash: 'sha512', signature: 'ed448' }],
  [7, { kem: dhKemP384, aead: 'aes-256-gcm', hash: 'sha384', signature: 'P-384' }],
  [83, { kem: xWing, aead: 'aes-256-gcm', hash: 'sha512', signature: 'ed25519' }],
])

/** Signs as an agent. The key can stay in a key provider. */
export interface SuiteSigner {
  sign(message: Uint8Array): Uint8Array | Promise<Uint8Array>
}

/** The parts of a cipher suite. */
export interface SuiteParts {
  readonly random: Random
  /** Without it, the caller provides the raw private key for signing. */
  readonly signer?: SuiteSigner
}

/** Throws `GROUP_SUITE` for an unknown number. */
export function cipherSuite(number: number, { random, signer }: SuiteParts): CiphersuiteImpl {
  const facts = suites.get(number)
  const name = Object.entries(ciphersuites).find(([, value]) => value === number)?.[0]
  if (facts === undefined || name === undefined) {
    const known = [...suites.keys()].join(', ')
    const message = `cipher suite ${number} is not supported; use one of ${known}`
    throw new GroupError('GROUP_SUITE', message, { kind: 'usage' })
  }
  const { kem, aead, hash, kdf = hash, signature } = facts
  return {
    name: name as CiphersuiteName,
    hash: {
      digest: async (data) => digest(hash, data),
      mac: async (key, data) => hmac(hash, key, data),
      verifyMac: async (key, mac, data) => isMac(hash, key, mac, data),
    },
    kdf: {
      size: hashBytes[kdf],
      extract: async (salt, input) => hmac(kdf, salt, input),
      expand: async (prk, info, length) => expand(kdf, prk, info, length),
    },
    hpke: hpke({ kem, kdf, aead, random }),
    rng: { randomBytes: (count) => random.fill(new Uint8Array(count)) },
    signature: signatures(signature, signer),
  }
}

function signatures(kind: SignatureKind, signer: SuiteSigner | undefined): Signature {
  const digestName = {
    ed25519: null,
    ed448: null,
    'P-256': 'sha256',
    'P-384': 'sha384',
    'P-521': 'sha512',
  }[kind]
  return {
    sign: async (privateKey, message) =>
      signer === undefined
        ? new Uint8Array(sign(digestName, message, rawKey(kind, 'private', privateKey)))
        : signer.sign(message),
    async verify(publicKey, message, signature) {
      if (kind === 'ed25519')
        return isAcceptableEd25519(publicKey) && verifyEd25519(publicKey, message, signature)
      try {
        return verify(digestName, message, rawKey(kind, 'public', publicKey), signature)
      } catch {
        return false
      }
    },
    keygen: () =>
      Promise.reject(new GroupError('GROUP_SUITE', 'cipher suites do not create signing keys')),
  }
}

function rawKey(kind: SignatureKind, part: 'public' | 'private', key: Uint8Array): KeyObject {
  const type = kind.startsWith('P-')
    ? { asymmetricKeyType: 'ec', namedCurve: kind }
    : { asymmetricKeyType: kind }
  const whole = kind === 'P-521' && part === 'private' ? padded(key, 66) : key
  const input = { key: whole, format: `raw-${part}`, ...type } as never
  return part === 'public' ? createPublicKey(input) : createPrivateKey(input)
}
