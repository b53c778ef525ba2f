// Tokens of Arm: PSA (RFC 9783, and its first profile) and CCA, where a platform vouches for the key
// of a realm. Arm has no common root, so the policy names the keys.

import { createHash } from 'node:crypto'
import { concatBytes, hexEncode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { der } from '@myelin/identity/x509'
import type { CborValue } from '@myelin/wire/cbor'
import {
  type EvidencePolicy,
  type EvidenceRefusal,
  type EvidenceVerdict,
  forged,
  genuine,
  malformed,
  refuse,
} from './evidence.ts'
import { type Claims, decodeSign1, hexOf, mapOf, type Sign1, untagged } from './signatures.ts'

export function readPsa(token: Sign1, policy: EvidencePolicy): EvidenceVerdict {
  const refusal = checkSigner(token, policy)
  if (refusal !== undefined) return refusal
  const claim = (key: number, first: number) => token.claims.get(key) ?? token.claims.get(first)
  const [profile, measurement] = [claim(265, -75000), softwareOf(claim(2399, -75006))]
  if (typeof profile !== 'string' || !/psa/i.test(profile) || measurement === undefined)
    return malformed
  return genuine({
    kind: 'psa',
    measurement,
    nonce: hexOf(claim(10, -75008)),
    claims: { profile, instance: hexOf(claim(256, -75009)) },
    weaknesses: lifecycleOf(claim(2395, -75002)),
  })
}

export function readCca(tokens: Claims, policy: EvidencePolicy): EvidenceVerdict {
  const [platform, realm] = [decodeSign1(tokens.get(44234)), decodeSign1(tokens.get(44241))]
  if (platform === undefined || realm === undefined) return malformed
  const refusal = checkSigner(platform, policy)
  if (refusal !== undefined) return refusal
  const [key, hash, registers] = [44237, 44240, 44239].map((name) => realm.claims.get(name))
  const isHash = hash === 'sha-256' || hash === 'sha-384' || hash === 'sha-512'
  if (!(key instanceof Uint8Array) || !isHash || !Array.isArray(registers)) return malformed
  if (
    createHash(hash.replace('-', '')).update(key).digest('hex') !== hexOf(platform.claims.get(10))
  )
    return refuse('evidence_signature', 'the platform vouches for the key of another realm')
  if (!realm.isSignedBy(realmKeyOf(key))) return forged
  return genuine({
    kind: 'cca',
    measurement: hexOf(realm.claims.get(44238)),
    nonce: hexOf(realm.claims.get(10)),
    claims: {
      platform: softwareOf(platform.claims.get(2399)) ?? '',
      ...Object.fromEntries(registers.map((value, index) => [`rem${index}`, hexOf(value)])),
    },
    weaknesses: lifecycleOf(platform.claims.get(2395)),
  })
}

function checkSigner(token: Sign1, { keys = [] }: EvidencePolicy): EvidenceRefusal | undefined {
  if (keys.length === 0)
    return refuse('evidence_key', 'name the key that you have provisioned for this device')
  return keys.some((key) => token.isSignedBy(key)) ? undefined : forged
}

/** The key is a point of P-384, or a COSE_Key with its coordinates. */
function realmKeyOf(key: Uint8Array): Uint8Array {
  const cose = mapOf(untagged(key))
  const [x, y] = [cose?.get(-2), cose?.get(-3)]
  const point =
    x instanceof Uint8Array && y instanceof Uint8Array ? concatBytes(Uint8Array.of(4), x, y) : key
  return der.sequence(
    der.sequence(der.oid('1.2.840.10045.2.1'), der.oid('1.3.132.0.34')),
    der.bitString(point),
  )
}

/** The SHA-256 over the measurements of all components, in their order. */
function softwareOf(components: CborValue): string | undefined {
  if (!Array.isArray(components) || components.length === 0) return undefined
  const values = components.map((one) => mapOf(one)?.get(2))
  return values.every((one) => one instanceof Uint8Array)
    ? hexEncode(sha256(Buffer.concat(values)))
    : undefined
}

function lifecycleOf(state: CborValue) {
  const isSecured = typeof state === 'number' && state >= 0x3000 && state <= 0x30ff
  return isSecured ? {} : { debug: 'the device is not in the state "secured"' }
}
