// Judges the certificate of a site as browsers do: a path to a trusted authority, and the name of the site.

import type { Clock } from '@myelin/base'
import { CertificateVerifier, isForServer } from '@myelin/identity/x509'
import type { ShownServer } from './handshake-config.ts'
import { isAddress } from './hello/amend-hello.ts'

export interface SiteVerifierOptions {
  readonly clock: Pick<Clock, 'wallMs'>
  /** The certificates of the trusted authorities, in DER. */
  readonly anchors: readonly Uint8Array[]
}

/** Returns a function for `verifyServer`. */
export function siteVerifier(options: SiteVerifierOptions) {
  // Authorities of the web and private ones issue certificates that the strict rules do not allow.
  const policy = { profile: 'plain', isStrict: false } as const
  const verifier = new CertificateVerifier({
    clock: options.clock,
    anchors: options.anchors,
    policy,
  })
  return ({ chain, host, ocsp }: ShownServer): string | undefined => {
    const staples = ocsp === undefined ? [] : [ocsp]
    const verified = verifier.verify(chain, { purpose: 'server', ocsp: staples })
    if (!verified.ok) return `the certificate of ${host} is not trusted (${verified.fault})`
    const name = { kind: isAddress(host) ? 'ip' : 'dns', value: host } as const
    return isForServer(verified.value.leaf, name)
      ? undefined
      : `the certificate is not that of ${host}`
  }
}
