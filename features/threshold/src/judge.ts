// Decides whether a member signs some bytes, and notes what it learns from them. The caller makes
// that durable before the member answers.

import {
  clockSkewMs,
  type KnownRevocation,
  keyFingerprint,
  listLifetimeMs,
  type MemberNews,
  ocspLifetimeMs,
  readBundleStatement,
  rootListLifetimeMs,
} from '@myelin/authority/members'
import { hexEncode } from '@myelin/base'
import {
  checkSignature,
  decodeCertificate,
  decodeOcspResponse,
  decodeRevocationList,
  der,
  derTags,
  encodeName,
  encodeRevocationList,
  modernAlgorithms,
  type OcspResponse,
  ocspOids,
  type RevocationList,
  type RevocationReason,
  revocationReasons,
} from '@myelin/identity/x509'
import { type Case, isNow, isOwnSerial, judgeCertificate } from './judge-certificate.ts'
import type { LedgerState } from './ledger.ts'
import { leafLifetimeMsMax, revocationsMax, rootRevocationsMax } from './limits.ts'
import { insist } from './refusal.ts'
import { blankSigner, isEncodedBy, withBlankSignature } from './signed-form.ts'

/** The part of a ledger that holds revocations. */
interface Revocations {
  readonly state: Pick<LedgerState, 'keys' | 'revocations' | 'distrusted'>
  changed(): void
}

/** OpenSSL takes an entry with `removeFromCRL` for a certificate that is not revoked. */
const reasons = new Map(
  Object.entries(revocationReasons)
    .filter(([name]) => name !== 'removeFromCRL')
    .map(([name, code]) => [code as number, name as RevocationReason]),
)

/** Returns what kind of thing the message is, for the log. Throws `Refusal`. */
export async function judge(asked: Case, message: Uint8Array): Promise<string> {
  const bundle = readBundleStatement(message)
  if (bundle !== undefined) {
    judgeBundle(asked, bundle)
    return 'bundle'
  }
  const signed = withBlankSignature(message)
  const certificate = decodeCertificate(signed)
  if (certificate.ok) {
    await judgeCertificate(asked, certificate.value)
    return `certificate ${hexEncode(certificate.value.serialNumber)}`
  }
  const list = decodeRevocationList(signed)
  if (list.ok) {
    await judgeList(asked, list.value)
    return 'list'
  }
  const body = der.sequence(der.oid(ocspOids.basicResponse), der.octetString(signed))
  const successful = der.value(derTags.enumerated, Uint8Array.of(0))
  const response = decodeOcspResponse(der.sequence(successful, der.explicit(0, body)))
  // What was appended here must be the signature, and not pass for something that follows it.
  insist(response.ok && response.value.tbs.length === message.length, 'message_unknown')
  judgeStatus(asked, response.value)
  return 'status'
}

async function judgeList(asked: Case, list: RevocationList): Promise<void> {
  const { ledger, key, fingerprint, nowMs } = asked
  const { thisUpdateMs, nextUpdateMs } = list
  const lifetimeMs = key.family === 'root' ? rootListLifetimeMs : listLifetimeMs
  insist(isNow(thisUpdateMs + clockSkewMs, nowMs), 'time_wrong')
  insist(nextUpdateMs <= nowMs + lifetimeMs + clockSkewMs, 'time_wrong')
  insist(list.entries.size <= 2 * rootRevocationsMax, 'revocations_too_many')
  const revoked = Array.from(list.entries, ([serial, { revokedMs, reason: code }]) => {
    const [serialNumber, reason] = [Buffer.from(serial, 'latin1'), reasons.get(code)]
    insist(reason !== undefined && isOwnSerial(serialNumber), 'message_unknown')
    insist(revokedMs <= nowMs + clockSkewMs, 'time_wrong')
    return { serialNumber, revokedMs, reason }
  })
  const issuer = encodeName(key.settings.subject)
  const template = { issuer, number: Number(list.number), thisUpdateMs, nextUpdateMs, revoked }
  const make = () => encodeRevocationList(template, blankSigner(key))
  insist(await isEncodedBy(list.encoded, make), 'message_unknown')
  const revocations = revoked.map((entry) => {
    return { ...entry, key: fingerprint, serialNumber: hexEncode(entry.serialNumber) }
  })
  const listed = new Set(revocations.map(({ serialNumber }) => serialNumber))
  const own = newsOf(ledger, nowMs).revocations.filter((entry) => entry.key === fingerprint)
  insist(
    own.every(({ serialNumber }) => listed.has(serialNumber)),
    'revocation_dropped',
  )
  learn(ledger, { revocations, distrusted: [] }, nowMs)
}

function judgeStatus({ ledger, fingerprint, nowMs }: Case, { answers }: OcspResponse): void {
  const { revocations, distrusted } = ledger.state
  for (const { certificate, status, nextUpdateMs = Number.POSITIVE_INFINITY } of answers) {
    insist(nextUpdateMs <= nowMs + ocspLifetimeMs + clockSkewMs, 'time_wrong')
    if (status !== 'good') continue
    insist(isOwnSerial(certificate.serialNumber), 'message_unknown')
    const serial = hexEncode(certificate.serialNumber)
    insist(!revocations.some(({ serialNumber }) => serialNumber === serial), 'revocation_dropped')
    insist(!distrusted.includes(fingerprint), 'distrust_dropped')
  }
}

function judgeBundle(
  { ledger, key, nowMs }: Case,
  { roots, distrusted, issuedMs }: NonNullable<ReturnType<typeof readBundleStatement>>,
): void {
  const { state } = ledger
  insist(key.family === 'root', 'message_unknown')
  insist(isNow(issuedMs, nowMs), 'time_wrong')
  for (const root of roots) {
    const isShared = state.keys[keyFingerprint(root)]?.family === 'root'
    insist(isShared && !checkSignature(root, root, modernAlgorithms), 'issuer_not_shared')
  }
  insist(
    state.distrusted.every((one) => distrusted.includes(one)),
    'distrust_dropped',
  )
  learn(ledger, { revocations: [], distrusted }, nowMs)
}

/** Returns what the member insists on now. */
export function newsOf(ledger: Revocations, nowMs: number): MemberNews {
  const { revocations, distrusted } = ledger.state
  return { revocations: revocations.filter((one) => isKept(ledger, one, nowMs)), distrusted }
}

/** Throws `revocations_too_many`. */
export function learn(
  ledger: Revocations,
  news: MemberNews,
  nowMs: number,
  keptMax?: number,
): void {
  const { state } = ledger
  const kept = new Map(newsOf(ledger, nowMs).revocations.map((one) => [nameOf(one), one]))
  // The later time wins, so that an early entry cannot make a member forget a certificate too soon.
  const added = news.revocations.filter(
    (one) => isKept(ledger, one, nowMs) && one.revokedMs > (kept.get(nameOf(one))?.revokedMs ?? -1),
  )
  const distrusted = new Set(
    news.distrusted.filter((key) => key in state.keys && !state.distrusted.includes(key)),
  )
  if (added.length + distrusted.size === 0) return
  for (const one of added) kept.set(nameOf(one), one)
  const isOfRoot = added.every(({ key }) => state.keys[key]?.family === 'root')
  const limit = keptMax ?? (isOfRoot ? rootRevocationsMax : revocationsMax)
  insist(kept.size <= limit, 'revocations_too_many')
  state.revocations = [...kept.values()]
  state.distrusted.push(...distrusted)
  ledger.changed()
}

/** A list does not say when its certificates expire, so the longest possible lifetime counts. */
function isKept({ state }: Revocations, entry: KnownRevocation, nowMs: number): boolean {
  const { key, revokedMs, reason } = entry
  const settings = state.keys[key]?.settings
  if (settings === undefined || reason === 'removeFromCRL' || revokedMs > nowMs + 2 * clockSkewMs)
    return false
  const { lifetimeMsMax = leafLifetimeMsMax } = settings.policy
  // A certificate can outlast its issuer, and the successor would renew it.
  const lifetimeMs = Math.max(lifetimeMsMax, settings.pathLength === 0 ? 0 : settings.lifetimeMs)
  return nowMs < revokedMs + lifetimeMs + 2 * clockSkewMs
}

function nameOf({ key, serialNumber }: KnownRevocation): string {
  return `${key} ${serialNumber}`
}
