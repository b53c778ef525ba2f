// Ends an issuer together with those below it. Their successors come first, so that there is always
// one. Each step can be repeated after a crash.

import { equalBytes } from '@myelin/base'
import { AuthorityError, MembersError } from '../errors.ts'
import type { Issuer } from '../issuing/issuer.ts'
import { makeIssuer } from '../issuing/issuer-maker.ts'
import { issuerError } from '../issuing/issuer-table.ts'
import { type RevokingParts, revokeCertificate } from './revocation.ts'
import type { TrustBundles } from './trust-bundles.ts'

interface DistrustParts extends RevokingParts {
  readonly bundles: TrustBundles
  publish(issuer: Issuer): Promise<void>
  /** Called before anything is distrusted, for each family that will have no issuer. It may throw. */
  readonly withoutSuccessor?: ((family: string, reason: Error) => void) | undefined
}

/** Throws `AUTHORITY_ISSUER` or `AUTHORITY_MEMBERS`. */
export async function distrustIssuer(parts: DistrustParts, label: string): Promise<void> {
  const { register, issuers, clock, outbox, bundles } = parts
  const issuer = issuers.byLabel(label)
  if (issuer === undefined)
    throw issuerError(`there is no issuer "${label}"; use a label such as europe-1`)
  if (issuer.isRoot) await handOver(parts, issuer)
  await makeSuccessors(parts, issuer)
  const sql = 'UPDATE issuers SET distrusted_ms = ? WHERE label = ? AND distrusted_ms IS NULL'
  await register.write(() => {
    for (const one of issuers.all())
      if (isWithin(one, issuer) && register.run(sql, Math.floor(clock.wallMs()), one.label) > 0)
        outbox.put({ kind: 'issuer-distrusted', issuer: one.label })
  })
  // With the list alone, members would take each other's certificates for revoked, and sign no bundle.
  try {
    await bundles.refresh()
  } finally {
    if (!issuer.isRoot) await revokeIssuer(parts, issuer)
  }
  await outbox.deliver()
}

/** Agents take a new root only from a bundle that the old one has signed. */
async function handOver(parts: DistrustParts, root: Issuer): Promise<void> {
  if (!survivors(parts, root).some(({ isRoot }) => isRoot)) {
    if (parts.members === undefined)
      throw issuerError(
        `${root.label} is the only root, so no other can sign the new trust bundle; create a second one with createIssuer of the library, or start anew with "myelin ca init --ca FOLDER" and enrol the agents there`,
      )
    await parts.publish(await makeIssuer(parts, root.family, root.settings))
  }
  await parts.bundles.refresh()
}

async function makeSuccessors(parts: DistrustParts, ending: Issuer): Promise<void> {
  const heirOf = (family?: string) =>
    survivors(parts, ending).findLast((one) => one.family === family)
  const below = parts.issuers.all().filter((one) => !one.isRoot && isWithin(one, ending))
  for (const [family, { label, settings }] of new Map(below.map((one) => [one.family, one]))) {
    if (heirOf(family) !== undefined && parts.issuers.newest(family)?.label !== label) continue
    try {
      const active =
        settings.parent === undefined ? undefined : parts.issuers.active(settings.parent)
      const signer = active && isWithin(active, ending) ? heirOf(active.family) : active
      if (signer === undefined)
        throw issuerError(
          `no issuer here can sign a successor of ${label}; create one with "myelin ca intermediate"`,
        )
      await parts.publish(await makeIssuer(parts, family, settings, signer))
    } catch (error) {
      // A stolen key must not stay valid because a parent's key or a member is not available.
      if (!(error instanceof AuthorityError)) throw error
      if (heirOf(family) === undefined) parts.withoutSuccessor?.(family, error)
      parts.log.log('warn', 'no-successor', { family, error: error.message })
    }
  }
}

async function revokeIssuer(parts: DistrustParts, { certificate }: Issuer): Promise<void> {
  const revoke = () => revokeCertificate(parts, certificate.serialNumber, 'cACompromise')
  // The bundle ends the sessions of members that have this issuer's certificates, maybe within a round.
  await revoke().catch((error: unknown) => {
    if (error instanceof MembersError && error.fault === 'member_absent') return revoke()
    throw error
  })
}

function survivors({ issuers, clock }: DistrustParts, ending: Issuer): Issuer[] {
  return issuers
    .all()
    .filter((one) => one.distrustedMs === undefined && clock.wallMs() < one.certificate.notAfterMs)
    .filter((one) => !isWithin(one, ending))
}

function isWithin({ chain }: Issuer, { certificate }: Issuer): boolean {
  return chain.some((encoded) => equalBytes(encoded, certificate.encoded))
}
