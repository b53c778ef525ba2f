// Checks that the server has the key of its certificate: its signature of the handshake so far (RFC 8446
// §4.4.3). Whether the certificate can be trusted is for others to say.

import { constants, type KeyObject, verify, X509Certificate } from 'node:crypto'
import { concatBytes, utf8Encode } from '@myelin/base'
import type { CertificateProof } from './messages/server-messages.ts'

interface Scheme {
  /** The type of the key, and the name of its curve if there are several. */
  readonly key: string
  readonly hash: string | undefined
}

/** Those with PKCS #1 are for certificates alone (§4.2.3). */
const schemes: ReadonlyMap<number, Scheme> = new Map([
  [0x0403, { key: 'ec prime256v1', hash: 'sha256' }],
  [0x0503, { key: 'ec secp384r1', hash: 'sha384' }],
  [0x0804, { key: 'rsa', hash: 'sha256' }],
  [0x0805, { key: 'rsa', hash: 'sha384' }],
  [0x0806, { key: 'rsa', hash: 'sha512' }],
  [0x0904, { key: 'ml-dsa-44', hash: undefined }],
  [0x0905, { key: 'ml-dsa-65', hash: undefined }],
  [0x0906, { key: 'ml-dsa-87', hash: undefined }],
])

const purpose = concatBytes(
  new Uint8Array(64).fill(0x20),
  utf8Encode('TLS 1.3, server CertificateVerify'),
  Uint8Array.of(0),
)

export function isHandshakeScheme(scheme: number): boolean {
  return schemes.has(scheme)
}

/** Returns undefined if the certificate cannot be read. */
export function keyOfCertificate(der: Uint8Array): KeyObject | undefined {
  try {
    return new X509Certificate(der).publicKey
  } catch {
    return undefined
  }
}

/** `transcript` is the hash of all messages up to the certificate. */
export function isProofOf(
  key: KeyObject,
  { scheme, signature }: CertificateProof,
  transcript: Uint8Array,
): boolean {
  const rule = schemes.get(scheme)
  if (rule?.key !== kindOf(key)) return false
  const padding =
    rule.key === 'rsa'
      ? {
          padding: constants.RSA_PKCS1_PSS_PADDING,
          saltLength: constants.RSA_PSS_SALTLEN_DIGEST,
        }
      : {}
  try {
    return verify(rule.hash, concatBytes(purpose, transcript), { key, ...padding }, signature)
  } catch {
    return false
  }
}

function kindOf(key: KeyObject): string {
  const { asymmetricKeyType = '', asymmetricKeyDetails } = key
  const curve = asymmetricKeyDetails?.namedCurve
  return curve === undefined ? asymmetricKeyType : `${asymmetricKeyType} ${curve}`
}
