// What an operator should know of an agent behind a web site. No line has the code of a key.

import { X509Certificate } from 'node:crypto'
import type { HealthLine } from '@myelin/feature'
import type { CertificateTrouble } from './acme/site-certificate.ts'

const dayMs = 86_400_000
const warningMs = 14 * dayMs

export interface SiteFacts {
  readonly listeners: number
  readonly keys: number
  /** The chain that visitors get, in PEM. Undefined behind a proxy, which has its own. */
  readonly certificate: string | Uint8Array | undefined
  /** Undefined unless the agent gets it by itself. */
  readonly acme:
    | { readonly name: string; readonly trouble: CertificateTrouble | undefined }
    | undefined
  readonly nowMs: number
}

export function siteHealth(facts: SiteFacts): readonly HealthLine[] {
  const { listeners, keys, certificate, acme } = facts
  if (listeners === 0) return []
  const says = `the agent listens behind a web site; ticket keys: ${keys}`
  const site = { check: 'site', state: 'ok', says, figures: { ticket_keys: keys } } as const
  if (certificate === undefined) return acme === undefined ? [site] : [site, missingHealth(acme)]
  return [site, certificateHealth(new X509Certificate(certificate), facts)]
}

export interface ExposureFacts {
  /** Whether the record of a peer behind a site asks for camouflage. */
  readonly hasStrictPeer: boolean
  readonly isRequired: boolean
  readonly isInMesh: boolean
  /** Open sessions that an observer of the network can recognise. */
  readonly plainSessions: number
}

/** The plain sessions of this agent can point an observer to a peer that hides. */
export function exposureHealth(facts: ExposureFacts): readonly HealthLine[] {
  const { plainSessions } = facts
  const line = { check: 'camouflage', figures: { plain_sessions: plainSessions } }
  if (facts.isRequired) return [{ ...line, state: 'ok', says: 'all connections are camouflaged' }]
  if (!facts.hasStrictPeer || (plainSessions === 0 && !facts.isInMesh)) return []
  const says = `a peer requires camouflage, but this agent calls others without camouflage; such sessions now: ${plainSessions}`
  return [
    { ...line, state: 'warning', says, mend: 'set htx.isRequired to true, here and at its peers' },
  ]
}

/** `held` are the keys that a restore holds back. */
export function heldHealth(held: readonly string[]): readonly HealthLine[] {
  if (held.length === 0) return []
  const says = `since a restore, callers with these ticket keys see only the site: ${held.join(', ')}`
  const mend =
    'for each, run "myelin htx ticket --confirm NAME", or --revoke NAME if you had revoked or replaced it'
  return [{ check: 'keys', state: 'warning', says, mend, figures: { held_keys: held.length } }]
}

function missingHealth({ name, trouble }: NonNullable<SiteFacts['acme']>): HealthLine {
  const why = trouble?.says ?? 'the authority has not finished the first order'
  const says = `the site takes no calls, because there is no certificate for ${name}: ${why}`
  const mend = trouble?.mend ?? 'wait; an order takes at most two minutes'
  return { check: 'site-certificate', state: 'fault', says, mend }
}

function certificateHealth(certificate: X509Certificate, { acme, nowMs }: SiteFacts): HealthLine {
  const { validFromDate: from, validToDate: until } = certificate
  const leftMs = until.getTime() - nowMs
  const figures = { remaining_seconds: Math.floor(leftMs / 1000) }
  const line = { check: 'site-certificate', figures }
  const time = `${until.toISOString().slice(0, 16).replace('T', ' ')} UTC`
  // A renewal is due when a third of the life is left, or earlier, so less than a quarter means that it is late.
  const quarterMs = (until.getTime() - from.getTime()) / 4
  const trouble = acme?.trouble
  if (trouble === undefined && leftMs > (acme ? Math.min(warningMs, quarterMs) : warningMs))
    return { ...line, state: 'ok', says: `the certificate of the site is valid until ${time}` }
  const mend = acme
    ? (trouble?.mend ?? 'wait; an order is in progress, or will be when the authority allows')
    : 'replace the files tls.certificateFile and tls.keyFile, or set htx.acme'
  const says = `the certificate of the site ${leftMs <= 0 ? 'expired' : 'expires'} at ${time}${trouble ? `, and its renewal fails: ${trouble.says}` : ''}`
  return { ...line, state: leftMs <= 0 ? 'fault' : 'warning', says, mend }
}
