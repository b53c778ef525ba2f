// The alternative name with which an authority says which ML-DSA key an agent proves in sessions. It is
// a name, so a renewal keeps it and cannot replace it.
//
//   otherName ::= [0] { type-id 1.3.6.1.4.1.99999.5, [0] OCTET STRING (SIZE (32)) }

import { equalBytes, hexEncode } from '@myelin/base'
import { der } from '../../der/der-writer.ts'
import { myelinArc } from '../../der/oids.ts'
import { publicKeyFrom } from '../../keys/public-key.ts'
import type { Certificate } from './certificate.ts'
import type { GeneralName } from './general-name.ts'

const fingerprintBytes = 32
const typeId = der.oid(`${myelinArc}.5`)

/** The key that a certificate names. */
export interface CertifiedKey {
  /** The SHA-256 of its SubjectPublicKeyInfo, in hexadecimal. */
  readonly key: string
  /** Whether all authorities above the certificate sign with ML-DSA or SLH-DSA. */
  readonly isPostQuantum: boolean
}

/** Returns the name for the ML-DSA key with this SHA-256. */
export function postQuantumName(fingerprint: Uint8Array): GeneralName {
  const value = der.explicit(
    0,
    Buffer.concat([typeId, der.explicit(0, der.octetString(fingerprint))]),
  )
  return { kind: 'other', value }
}

/** Returns the fingerprint in a name in hexadecimal, or undefined for any other name. */
export function postQuantumKeyIn(name: GeneralName): string | undefined {
  if (name.kind !== 'other') return undefined
  const fingerprint = name.value.subarray(-fingerprintBytes)
  const expected = postQuantumName(fingerprint).value as Uint8Array
  const isSame = fingerprint.length === fingerprintBytes && equalBytes(expected, name.value)
  return isSame ? hexEncode(fingerprint) : undefined
}

/** False if this DER cannot name such a key. It is much cheaper than a verification. */
export function mayNamePostQuantumKey({ buffer, byteOffset, length }: Uint8Array): boolean {
  return Buffer.from(buffer, byteOffset, length).indexOf(typeId) >= 0
}

/** Returns the key in the leaf of a verified path, which ends with its anchor. */
export function certifiedKeyOf([leaf, ...issuers]: readonly Certificate[]):
  | CertifiedKey
  | undefined {
  const key = leaf?.subjectAltNames?.map(postQuantumKeyIn).find((one) => one !== undefined)
  if (key === undefined) return undefined
  const isPostQuantum = issuers.every(({ publicKey }) =>
    /^(?:ml|slh)-dsa-/.test(publicKeyFrom(publicKey)?.algorithm ?? ''),
  )
  return { key, isPostQuantum: isPostQuantum && issuers.length > 0 }
}
