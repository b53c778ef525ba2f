// Revokes the certificates of one holder, which may be renewing them at the same time.

import type { CertificateAuthority } from '@myelin/authority'
import { equalBytes } from '@myelin/base'
import type { RevocationReason } from '@myelin/identity/x509'

interface Revocation {
  readonly name: string
  readonly serialNumbers: readonly Uint8Array[]
  readonly reason: RevocationReason
}

type Outcome = PromiseSettledResult<Awaited<ReturnType<CertificateAuthority['revoke']>>>

/** Resolves with the number of unused tokens for this name or subject. One that supersedes a certificate stays. */
export async function withdrawTokens(
  { tokens }: CertificateAuthority,
  holder: string,
  reason: RevocationReason,
): Promise<number> {
  const name = /^CN=([^,]*)/.exec(holder)?.[1] ?? holder
  const unused = reason === 'superseded' ? [] : tokens.list().filter((one) => one.name === name)
  let count = 0
  for (const { id } of unused) if (await tokens.withdraw(id)) count += 1
  return count
}

/**
 * Goes on until the name has no valid certificate that was not tried. A revoked certificate cannot
 * be renewed, so no renewal follows then.
 */
export async function revokeWithRenewals(
  authority: CertificateAuthority,
  { name, serialNumbers, reason }: Revocation,
): Promise<ReadonlyMap<Uint8Array, Outcome>> {
  const outcomes = new Map<Uint8Array, Outcome>()
  let left = serialNumbers
  while (left.length > 0) {
    // All are recorded, even if no list can be signed now.
    const settled = await Promise.allSettled(left.map((one) => authority.revoke(one, reason)))
    for (const [at, one] of left.entries()) outcomes.set(one, settled[at] as Outcome)
    left = authority
      .validCertificatesOf(name)
      // The successor of a revoked issuer has its name, and is no renewal by a thief.
      .filter(({ profile }) => profile !== 'intermediate' && profile !== 'root')
      .map(({ serialNumber }) => serialNumber)
      .filter((one) => !outcomes.keys().some((tried) => equalBytes(one, tried)))
  }
  return outcomes
}
