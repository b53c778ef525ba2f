// The certificate of the authority's own HTTPS server. The authority signs it, and its key is only
// in this process.

import { fipsTlsOptions } from '@myelin/base/fips-tls'
import { MemoryKey } from '@myelin/identity'
import { chainForTls, type GeneralName, hasHybridKey } from '@myelin/identity/x509'
import type { CertificateAuthority } from '../certificate-authority.ts'
import { issuerError, pemOf } from '../issuing/issuer-table.ts'

/** In the form that `node:tls` needs. */
export interface ServerContext {
  readonly key: string
  readonly cert: string
  /** The authorities whose client certificates are accepted. */
  readonly ca: string
  readonly ecdhCurve?: string
}

/**
 * Creates a key and a certificate. `renewMs` is when the next ones should be created. Throws
 * `AUTHORITY_ISSUER`.
 */
export async function makeServerContext(
  authority: CertificateAuthority,
  names: readonly GeneralName[],
): Promise<{ readonly context: ServerContext; readonly renewMs: number; readonly issuer: string }> {
  const key = MemoryKey.generate('ecdsa-p256')
  const issuers = authority.issuers.all()
  // An issuer that is limited to hosts may not sign this certificate. The root may, if its key is
  // available.
  const families = new Set(
    [...issuers].sort((a, b) => Number(a.isRoot) - Number(b.isRoot)).map(({ family }) => family),
  )
  const faults: string[] = []
  for (const issuer of families) {
    const request = { issuer, profile: 'server', subject: {}, altNames: names } as const
    const issued = await authority.issue({ ...request, publicKey: key.publicKey })
    if (!issued.ok) {
      faults.push(`${issuer}: ${issued.fault}`)
      continue
    }
    const { chain, certificate } = issued.value
    const roots = issuers.filter(({ isRoot, distrustedMs }) => isRoot && distrustedMs === undefined)
    const ca = pemOf(
      roots.map((root) => root.certificate.encoded).filter((root) => !hasHybridKey(root)),
    )
    const renewMs = (certificate.notBeforeMs + certificate.notAfterMs) / 2
    const context = {
      key: key.exportPem(),
      cert: pemOf(chainForTls(chain)),
      ca,
      ...fipsTlsOptions(),
    }
    return { context, renewMs, issuer: issued.value.issuer }
  }
  throw issuerError(`no issuer can sign the certificate of the HTTPS server (${faults.join(', ')})`)
}
