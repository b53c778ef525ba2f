// Warnings about problems that need action: issuers and certificates that expire without a
// successor, revocation lists that expire, and issuers whose lifetime is too short for what they
// sign.

import { certificateProfiles } from '@myelin/identity/x509'
import type { Issuer } from './issuing/issuer.ts'
import { activationMs, isTooShortFor } from './issuing/issuer-rotation.ts'
import { termOf } from './issuing/issuer-table.ts'
import type { IssuingParts } from './issuing/issuing-parts.ts'
import { activatePart, warningsMax } from './limits.ts'

/** A warning. */
export interface AuthorityWarning {
  readonly kind: /** No next generation is there, and the last sixth has begun. */
    | 'issuer-ending'
    /** It has expired or is distrusted, and no other generation signs. */
    | 'issuer-missing'
    /** Its leaves may outlive it, because its lifetime is less than six times theirs. */
    | 'issuer-too-short'
    /** Verifiers that require a list refuse all certificates when it expires. */
    | 'list-ending'
    /** A revocation is recorded, but no list has it yet. */
    | 'list-behind'
    /** It is in the last sixth of its lifetime and was not renewed. */
    | 'certificate-ending'
  /** The label of an issuer, or the subject of a certificate. */
  readonly about: string
  readonly endsMs: number
}

export function authorityWarnings(parts: IssuingParts): AuthorityWarning[] {
  const nowMs = parts.clock.wallMs()
  const issuers = parts.issuers.all()
  const living = issuers.filter(
    ({ distrustedMs, certificate }) => distrustedMs === undefined && nowMs < certificate.notAfterMs,
  )
  const newest = new Map(living.map((issuer) => [issuer.family, issuer]))
  const last = new Map(issuers.map((issuer) => [issuer.family, issuer]))
  const hasRoot = living.some(({ isRoot }) => isRoot)
  const missing = [...last.values()].filter(({ family, isRoot }) =>
    isRoot ? !hasRoot : !newest.has(family),
  )
  return [
    ...missing.map(({ label, distrustedMs, certificate }): AuthorityWarning => {
      return {
        kind: 'issuer-missing',
        about: label,
        endsMs: distrustedMs ?? certificate.notAfterMs,
      }
    }),
    ...[...newest.values()].flatMap((issuer) => [...issuerWarnings(issuer, nowMs)]),
    ...living.flatMap((issuer) => [...listWarnings(parts, issuer, nowMs)]),
    ...certificateWarnings(parts, nowMs),
  ]
}

function* issuerWarnings(issuer: Issuer, nowMs: number): Generator<AuthorityWarning> {
  const { certificate, settings, label: about } = issuer
  const endsMs = certificate.notAfterMs
  if (nowMs >= activationMs(termOf(issuer))) yield { kind: 'issuer-ending', about, endsMs }
  if (issuer.isRoot) return
  const { profiles = ['agent'], lifetimeMsMax = Number.POSITIVE_INFINITY } = settings.policy
  const longestMs = Math.max(...profiles.map((name) => certificateProfiles[name].lifetimeMs))
  const lifetimeMs = endsMs - certificate.notBeforeMs
  if (isTooShortFor(lifetimeMs, Math.min(longestMs, lifetimeMsMax)))
    yield { kind: 'issuer-too-short', about, endsMs }
}

function* listWarnings(
  { register }: IssuingParts,
  { label: about, revocations }: Issuer,
  nowMs: number,
): Generator<AuthorityWarning> {
  const sql =
    'SELECT this_update_ms, next_update_ms, revocations FROM lists WHERE issuer = ? ORDER BY number DESC LIMIT 1'
  const row = register.get(sql, about)
  if (row === undefined) return
  const [beginMs, endsMs] = [Number(row.this_update_ms), Number(row.next_update_ms)]
  if (Number(row.revocations) < revocations) yield { kind: 'list-behind', about, endsMs }
  if (nowMs >= endsMs - (endsMs - beginMs) / 4) yield { kind: 'list-ending', about, endsMs }
}

function certificateWarnings({ register }: IssuingParts, nowMs: number): AuthorityWarning[] {
  const sql = `
    SELECT subject, max(not_after_ms) AS ends_ms, issued_ms FROM certificates
    WHERE revoked_ms IS NULL AND profile NOT IN ('root', 'intermediate')
    GROUP BY subject HAVING ends_ms > ? AND ends_ms - ? < (ends_ms - issued_ms) * ?
    ORDER BY ends_ms LIMIT ?`
  return register.all(sql, nowMs, nowMs, activatePart, warningsMax).map(({ subject, ends_ms }) => ({
    kind: 'certificate-ending',
    about: String(subject),
    endsMs: Number(ends_ms),
  }))
}
