// Checks servers whose certificate promises a stapled OCSP answer (RFC 7633), if Node verifies the
// rest, because Node ignores the answer. The agent's own verifier checks this itself.

import type { Clock } from '@myelin/base'
import {
  type Certificate,
  decodeCertificate,
  decodeOcspResponse,
  decodePem,
  modernAlgorithms,
  verifyOcspResponse,
} from '@myelin/identity/x509'
import type { TlsVerifier } from '@myelin/transport'

/** The TLS extension with which clients ask for the answer (RFC 6066 §8). */
const statusRequest = 5
const skewMs = 300_000
/** An operating system trusts about 150 authorities. */
const authoritiesMax = 4096

/** True if a server with this certificate has to staple an OCSP answer. */
export function isStapled({ tlsFeatures = [] }: Certificate): boolean {
  return tlsFeatures.includes(statusRequest)
}

/** `authorities` is the PEM of issuers that servers need not send. */
export function stapleVerifier(
  clock: Pick<Clock, 'wallMs'>,
  authorities: () => readonly string[],
): TlsVerifier {
  return ({ chain, ocsp }) => {
    const [certificate, ...others] = chain.flatMap(decoded)
    if (certificate === undefined || !isStapled(certificate)) return undefined
    const response = ocsp === undefined ? undefined : decodeOcspResponse(ocsp)
    const known = authorities().flatMap((text) => {
      const pem = decodePem('CERTIFICATE', text, authoritiesMax)
      return pem.ok ? pem.value.flatMap(decoded) : []
    })
    const isGood = [...others, ...known]
      .filter(({ subject }) => subject.key === certificate.issuer.key)
      .some((issuer) => {
        if (response?.ok !== true) return false
        const query = { certificate, issuer, nowMs: clock.wallMs(), skewMs }
        const answer = verifyOcspResponse(response.value, {
          ...query,
          algorithms: modernAlgorithms,
        })
        return answer.ok && answer.value.status === 'good'
      })
    if (isGood) return undefined
    return 'its certificate requires a stapled OCSP answer, but the server sent no valid one'
  }
}

function decoded(bytes: Uint8Array): readonly Certificate[] {
  const certificate = decodeCertificate(bytes)
  return certificate.ok ? [certificate.value] : []
}
