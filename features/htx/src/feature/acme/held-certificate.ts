// A certificate of the site with its key, and its form in the home. The keys of the account and of each
// certificate are derived from a secret of the home, so the file with the certificate contains none.

import { createECDH, createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { base64urlEncode, type Clock, utf8Encode } from '@myelin/base'
import { hkdf } from '@myelin/crypto'
import { decodeCertificate } from '@myelin/identity/x509'
import type { TlsIdentity } from '@myelin/transport'
import { certificateSkewMsMax } from '../limits.ts'

export interface StoredCertificate {
  readonly acme: string
  /** From which its key is derived. */
  readonly salt: string
  readonly chain: string
  /** The certificate that visitors get until this one begins. */
  readonly before?: StoredCertificate | undefined
}

export interface HeldCertificate {
  readonly stored: StoredCertificate
  readonly identity: TlsIdentity
  /** How the authority knows it (RFC 9773 §4.1). Undefined if it does not name the key of its issuer. */
  readonly id: string | undefined
  readonly fromMs: number
  readonly untilMs: number
}

export interface Holder {
  readonly name: string
  readonly secret: Uint8Array
  readonly clock: Clock
}

/** Throws unless the certificate is of use. */
export function heldOf(
  stored: StoredCertificate,
  { secret, name, clock }: Holder,
): HeldCertificate {
  const { salt, chain } = stored
  const certificate = new X509Certificate(chain)
  const key = keyOf(secret, salt)
  const [fromMs, untilMs] = [certificate.validFromDate.getTime(), certificate.validToDate.getTime()]
  const nowMs = clock.wallMs()
  const isValid = fromMs <= nowMs + certificateSkewMsMax && nowMs < untilMs
  if (!certificate.checkHost(name) || !certificate.checkPrivateKey(key) || !isValid)
    throw new Error('the certificate has another name or key, or is not valid at this time')
  const identity = { cert: chain, key: key.export({ type: 'pkcs8', format: 'pem' }) }
  // This reads the rest of the chain too, which would otherwise fail with each visitor.
  createSecureContext(identity)
  return { stored, identity, id: certificateIdOf(certificate.raw), fromMs, untilMs }
}

export function certificateIdOf(der: Uint8Array): string | undefined {
  const decoded = decodeCertificate(der)
  if (!decoded.ok) return undefined
  const { authorityKeyId, serialNumber } = decoded.value
  const keyId = authorityKeyId?.keyId
  return keyId && `${base64urlEncode(keyId)}.${base64urlEncode(serialNumber)}`
}

/** A key of P-256. Fewer than one in four billion numbers are too large for it, and then this throws. */
export function keyOf(secret: Uint8Array, salt: string): KeyObject {
  const curve = createECDH('prime256v1')
  const scalar = Buffer.from(
    hkdf('sha256', secret, utf8Encode(salt), utf8Encode('htx acme key'), 32),
  )
  curve.setPrivateKey(scalar)
  const point = curve.getPublicKey()
  const [x, y] = [point.toString('base64url', 1, 33), point.toString('base64url', 33)]
  const key = { kty: 'EC', crv: 'P-256', d: scalar.toString('base64url'), x, y }
  return createPrivateKey({ format: 'jwk', key })
}
