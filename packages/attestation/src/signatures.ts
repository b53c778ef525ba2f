// ECDSA signatures of evidence, and COSE_Sign1 (RFC 9052 §4.2) around them.

import { createPublicKey, verify } from 'node:crypto'
import { emptyBytes, hexEncode } from '@myelin/base'
import { CborTag, type CborValue, decodeCbor, encodeCbor } from '@myelin/wire/cbor'

export type Claims = ReadonlyMap<CborValue, CborValue>

export interface Sign1 {
  readonly claims: Claims
  isSignedBy(publicKey: Uint8Array): boolean
}

/** ES256, ES384 and ES512 (RFC 9053 §2.1). */
const hashes = new Map<CborValue, string>([
  [-7, 'sha256'],
  [-35, 'sha384'],
  [-36, 'sha512'],
])

/** The signature is r and s, most significant byte first. */
export function isSigned(
  { hash, data, signature }: { hash: string; data: Uint8Array; signature: Uint8Array },
  publicKey: Uint8Array,
): boolean {
  try {
    const key = createPublicKey({ key: Buffer.from(publicKey), type: 'spki', format: 'der' })
    if (key.asymmetricKeyType !== 'ec') return false
    return verify(hash, data, { key, dsaEncoding: 'ieee-p1363' }, signature)
  } catch {
    return false
  }
}

export function decodeSign1(bytes: CborValue): Sign1 | undefined {
  const parts = untagged(bytes, 18)
  if (!Array.isArray(parts) || parts.length !== 4) return undefined
  const [header, , payload, signature] = parts
  const hash = hashes.get(mapOf(untagged(header))?.get(1))
  const claims = mapOf(untagged(payload))
  if (hash === undefined || claims === undefined || !(signature instanceof Uint8Array))
    return undefined
  const data = encodeCbor(['Signature1', header, emptyBytes, payload])
  return { claims, isSignedBy: (key) => isSigned({ hash, data, signature }, key) }
}

/** Decodes a byte string, and removes this tag if it is there. */
export function untagged(bytes: CborValue, tag?: number): CborValue {
  const decoded = bytes instanceof Uint8Array ? decodeCbor(bytes) : undefined
  const value = decoded?.ok ? decoded.value : undefined
  return value instanceof CborTag && value.tag === tag ? value.value : value
}

export function mapOf(value: CborValue): Claims | undefined {
  return value instanceof Map ? value : undefined
}

/** Empty for anything but a byte string. */
export function hexOf(value: CborValue): string {
  return value instanceof Uint8Array ? hexEncode(value) : ''
}
