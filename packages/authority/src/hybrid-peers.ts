// Judges the peer of a TLS connection whose chain has a hybrid authority, which OpenSSL cannot.

import type { Clock } from '@myelin/base'
import { CertificateVerifier, hasHybridKey } from '@myelin/identity/x509'

export interface HybridTrust {
  readonly clock: Pick<Clock, 'wallMs'>
  readonly roots: readonly Uint8Array[]
  /** Certificates that may lie between the peer's and a root. They need not be trusted. */
  readonly issuers: readonly Uint8Array[]
}

/** A chain without a hybrid key is never accepted here, because OpenSSL has the last word on it. */
export function isHybridPeer(
  certificate: Uint8Array,
  purpose: 'client' | 'server',
  { clock, roots: anchors, issuers: intermediates }: HybridTrust,
): boolean {
  const policy = { profile: 'plain' } as const
  const verifier = new CertificateVerifier({ clock, anchors, intermediates, policy })
  const verified = verifier.verify([certificate], { purpose })
  return verified.ok && verified.value.path.some(({ encoded }) => hasHybridKey(encoded))
}
