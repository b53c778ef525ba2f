// The expired certificates in a revocation list. What an agent has signed outlasts its certificate, so the
// list has to say later, too, that the agent was revoked. It also names the earlier certificates of that
// agent, or the holder of its key would show one of those.

import type { AgentId } from '@myelin/identity'
import {
  agentOf,
  decodeCertificate,
  type RevocationReason,
  type RevokedEntry,
} from '@myelin/identity/x509'
import { expiredEntriesMax } from '../limits.ts'
import type { CertificateRegister } from '../register/certificate-register.ts'

export interface ExpiredEntries {
  readonly entries: readonly RevokedEntry[]
  /** They are complete for the certificates that have expired since this time. */
  readonly sinceMs: number
}

interface Span {
  /** The list has the revoked certificates that end at this time or later anyway. */
  readonly listedFromMs: number
  readonly nowMs: number
}

type Row = Readonly<Record<string, unknown>>

const against = "revoked_ms IS NOT NULL AND reason != 'superseded'"
const candidates = `SELECT id, serial, subject, not_after_ms, revoked_ms, reason FROM certificates AS own
  WHERE issuer = ?1 AND not_after_ms < iif(revoked_ms IS NULL, ?3, ?2)
    AND (revoked_ms IS NOT NULL OR subject IN (SELECT subject FROM certificates WHERE ${against}))
  ORDER BY not_after_ms DESC LIMIT ?4`

export function expiredEntries(
  register: CertificateRegister,
  issuer: string,
  { listedFromMs, nowMs }: Span,
): ExpiredEntries {
  const rows = register.all(candidates, issuer, listedFromMs, nowMs, expiredEntriesMax + 1)
  const left = rows[expiredEntriesMax]
  const kept = rows.slice(0, expiredEntriesMax)
  const subjects = new Set(kept.flatMap((row) => (row.revoked_ms === null ? [row.subject] : [])))
  const revocations = lastRevocations(register, subjects)
  const entries = kept.flatMap((row): RevokedEntry[] => {
    const cause = row.revoked_ms === null ? revocations.get(holderOf(register, row)) : row
    if (cause === undefined || Number(cause.id) < Number(row.id)) return []
    const reason = cause.reason as RevocationReason
    return [{ serialNumber: row.serial as Uint8Array, revokedMs: Number(cause.revoked_ms), reason }]
  })
  return { entries, sinceMs: left === undefined ? 0 : Number(left.not_after_ms) + 1000 }
}

/** The latest revoked certificate of each agent with one of these subjects. */
function lastRevocations(
  register: CertificateRegister,
  subjects: ReadonlySet<unknown>,
): ReadonlyMap<AgentId | undefined, Row> {
  const sql = `SELECT id, subject, revoked_ms, reason FROM certificates WHERE ${against} ORDER BY id`
  const rows =
    subjects.size === 0 ? [] : register.all(sql).filter((row) => subjects.has(row.subject))
  const last = new Map(rows.map((row) => [holderOf(register, row), row]))
  last.delete(undefined)
  return last
}

function holderOf(register: CertificateRegister, { id }: Row): AgentId | undefined {
  const row = register.get('SELECT certificate FROM certificates WHERE id = ?', Number(id))
  const decoded = decodeCertificate(row?.certificate as Uint8Array)
  const agent = decoded.ok ? agentOf(decoded.value) : undefined
  return agent?.ok ? agent.value : undefined
}
