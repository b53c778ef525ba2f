// Judges the peer of a TLS connection whose chain has a hybrid authority, which OpenSSL cannot,
// or may have a distrusted one, which OpenSSL does not know.

import type { Clock } from '@myelin/base'
import { type Certificate, CertificateVerifier, hasHybridKey } from '@myelin/identity/x509'

export interface HybridTrust {
  readonly clock: Pick<Clock, 'wallMs'>
  readonly roots: readonly Uint8Array[]
  /** Certificates that may lie between the peer's and a root. They need not be trusted. */
  readonly issuers: readonly Uint8Array[]
  /** The fingerprints of keys that must not be in the path. */
  readonly distrusted?: readonly string[] | undefined
}

/** A chain without a hybrid key is never accepted here, because OpenSSL has the last word on it. */
export function isHybridPeer(
  certificate: Uint8Array,
  purpose: 'client' | 'server',
  trust: HybridTrust,
): boolean {
  return pathOf(certificate, purpose, trust).some(({ encoded }) => hasHybridKey(encoded))
}

/** Empty if there is no valid path to a root. */
export function pathOf(
  certificate: Uint8Array,
  purpose: 'client' | 'server',
  { clock, roots: anchors, issuers: intermediates, distrusted = [] }: HybridTrust,
): readonly Certificate[] {
  const policy = { profile: 'plain' } as const
  const verifier = new CertificateVerifier({ clock, anchors, intermediates, policy })
  verifier.distrustKeys(distrusted)
  const verified = verifier.verify([certificate], { purpose })
  return verified.ok ? verified.value.path : []
}
