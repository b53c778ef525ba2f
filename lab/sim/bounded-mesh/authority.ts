// The authority of a simulated mesh, with one certificate that it can revoke.

import { authority, day, make } from '@myelin/fixtures/certificates/certificate-maker'
import { type CertificateVerifier, encodeRevocationList } from '@myelin/identity/x509'

export interface SimulatedAuthority {
  readonly anchor: Uint8Array
  /** The list that revokes the certificate. */
  readonly list: Uint8Array
  /** Whether the verifier refuses that certificate as revoked. */
  isRevokedAt(verifier: CertificateVerifier): boolean
}

export async function openAuthority(nowMs: number): Promise<SimulatedAuthority> {
  const validity = { notBeforeMs: nowMs - day, notAfterMs: nowMs + 30 * day }
  const root = await make({ commonName: 'root', extensions: authority(), ...validity })
  const { certificate } = await make({ commonName: 'stolen', issuer: root, ...validity })
  const { serialNumber } = certificate
  const revoked = [{ serialNumber, revokedMs: nowMs, reason: 'keyCompromise' } as const]
  const times = { thisUpdateMs: nowMs, nextUpdateMs: nowMs + day }
  const list = await encodeRevocationList(
    { issuer: root.name, number: 1, ...times, revoked },
    root.key,
  )
  return {
    anchor: root.certificate.encoded,
    list,
    isRevokedAt: (verifier) => {
      const verified = verifier.verify([certificate.encoded], { purpose: 'any' })
      return !verified.ok && verified.fault === 'certificate_revoked'
    },
  }
}
