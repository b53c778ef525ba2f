// The events that a change by another member stands for, so that the audit log of each replica has
// every certificate and revocation.

import {
  type CertificateProfileName,
  capabilitiesOf,
  type RevocationReason,
} from '@myelin/identity/x509'
import { serialText } from '../authority-parts.ts'
import { storedCertificate } from '../issuing/issuer.ts'
import type { AuthorityEvent } from '../ports.ts'
import type { Row, RowChange } from './row-changes.ts'

export interface TimedEvent {
  readonly atMs: number
  /** An `AuthorityEvent` in JSON. */
  readonly event: string
}

/** The change has to be valid. */
export function* eventsOf(
  before: Row | undefined,
  { table, row }: RowChange,
): Generator<TimedEvent> {
  if (row === undefined) return
  const isNew = (column: string): boolean =>
    row[column] !== null && (before?.[column] ?? null) === null
  if (table === 'issuers' && isNew('distrusted_ms'))
    yield timed(row.distrusted_ms, { kind: 'issuer-distrusted', issuer: String(row.label) })
  if (table !== 'certificates') return
  const about = { issuer: String(row.issuer), serialNumber: serialText(row.serial as Uint8Array) }
  if (before === undefined) {
    const capabilities = capabilitiesOf(storedCertificate(row.certificate as Uint8Array))
    yield timed(row.issued_ms, {
      kind: 'certificate-issued',
      ...about,
      subject: String(row.subject),
      profile: row.profile as CertificateProfileName,
      capabilities: capabilities.ok ? capabilities.value : undefined,
      notAfterMs: Number(row.not_after_ms),
    })
  }
  if (isNew('revoked_ms')) {
    const reason = row.reason as RevocationReason
    yield timed(row.revoked_ms, { kind: 'certificate-revoked', ...about, reason })
  }
}

function timed(atMs: unknown, event: AuthorityEvent): TimedEvent {
  return { atMs: Number(atMs), event: JSON.stringify(event) }
}
