// What the health report says of the agent's own certificate: whether peers accept it, how its last
// renewal has ended, and when it expires.

import { AgentCertificates, notedOf, ownCertificates } from '@myelin/admission'
import type { HeldCertificate, Trust } from '@myelin/authority'
import { equalBytes, type Store } from '@myelin/base'
import { fileStore } from '@myelin/base/system'
import type { FeatureHealth } from '@myelin/feature'
import { type Certificate, CertificateVerifier, decodeCertificate } from '@myelin/identity/x509'
import { certificateLines, enrolAgain, replaceFile } from './health-lines.ts'

const refusals: Readonly<Record<string, string>> = {
  certificate_revoked: 'it or its issuer is revoked',
  issuer_distrusted: 'its issuer is distrusted',
}

const recover = `start its authority and run "myelin ca recover" there, or ${enrolAgain}`

/** The first that matches the reason of a failed renewal counts. */
const renewalHints: readonly (readonly [RegExp, string])[] = [
  [/ does not answer \(/, 'start its authority, or check the network; the agent tries again'],
  [
    /\(evidence_(?:measurement|claim)\)/,
    `boot the software that its authority accepts, or ${enrolAgain}`,
  ],
  [/\(certificate_(?:unknown|revoked)\)/, enrolAgain],
  [/\b(?:certificate_expired|client_certificate|issuer_distrusted)\b/, recover],
  [/\(grants_unreadable\)/, "check the RPC server or cluster of the authority's grants"],
  [/\(issuer_/, 'check the issuers of the authority: myelin ca show'],
]

export async function runningCertificate(
  certificates: AgentCertificates,
  store: Store,
): Promise<FeatureHealth[]> {
  const { clock, settings, credentials, verifier } = certificates
  const chain = ownCertificates(certificates)
  const [leaf] = chain
  if (leaf === undefined || credentials === undefined) return []
  const nowMs = clock.wallMs()
  const ocsp = credentials.ocsp === undefined ? [] : [credentials.ocsp]
  // The agent need not trust its own authority, but it can still read the answer that it staples.
  const own = new CertificateVerifier({ clock, anchors: credentials.chain.slice(1) })
  const refusal = [verifier, own]
    .map((one) => one.verify(credentials.chain, { purpose: 'any', ocsp }))
    .map((verdict) => (verdict.ok ? undefined : refusals[verdict.fault]))
    .find(Boolean)
  const { current: held, trust } = AgentCertificates.keeperOf(certificates) ?? {}
  if (held && trust && equalBytes(held.certificate.encoded, leaf.encoded))
    return await enrolledLines({ held, trust }, { store, nowMs, refusal, isRunning: true })
  const mend = settings.chainFile
    ? replaceFile
    : 'pass a new certificate to agent.security.certificates.show()'
  return [...certificateLines(chain, { nowMs, mend }), ...refusalLines(refusal, mend)]
}

/** For the enrolled certificate of an agent that is not running. Rejects if it cannot be read. */
export async function restingCertificate(home: string, nowMs: number): Promise<FeatureHealth[]> {
  const store = fileStore(home)
  const state = await (await import('@myelin/authority')).loadHeld(store)
  return state === undefined ? [] : await enrolledLines(state, { store, nowMs, isRunning: false })
}

export function decodedChain(chain: readonly Uint8Array[]): Certificate[] {
  return chain.map(decodeCertificate).flatMap((one) => (one.ok ? [one.value] : []))
}

async function enrolledLines(
  { held, trust }: { readonly held: HeldCertificate; readonly trust: Trust },
  now: { store: Store; nowMs: number; isRunning: boolean; refusal?: string | undefined },
): Promise<FeatureHealth[]> {
  const { store, nowMs, isRunning } = now
  const { keyFingerprint } = await import('@myelin/authority')
  const chain = decodedChain(held.chain)
  const failure = await notedOf(store, 'certificate-renewal', held)
  const isRevoked = (await notedOf(store, 'certificate-revoked', held)) !== undefined
  const isDistrusted = chain.some((one) => trust.distrusted.includes(keyFingerprint(one)))
  const refusal = isDistrusted
    ? refusals.issuer_distrusted
    : isRevoked
      ? refusals.certificate_revoked
      : now.refusal
  // An authority replaces the certificates of an issuer that it distrusts, but no revoked one.
  const isLost = refusal !== undefined && !isDistrusted
  const isOver = nowMs >= held.certificate.notAfterMs
  const mend = isLost ? enrolAgain : isOver ? recover : renewalHint(failure, isRunning)
  const lines = [...certificateLines(chain, { nowMs, mend }), ...refusalLines(refusal, mend)]
  if (failure === undefined) return lines
  const says = `its last renewal has failed: ${failure}`
  return [...lines, { about: 'certificate', check: 'renewal', state: 'warning', says, mend }]
}

function renewalHint(failure: string | undefined, isRunning: boolean): string {
  if (failure === undefined)
    return isRunning
      ? `wait until the agent has renewed it, or ${enrolAgain}`
      : 'start the agent, so that it renews it: myelin up'
  const hint =
    renewalHints.find(([form]) => form.test(failure))?.[1] ??
    'remove the cause of the failed renewal; the agent tries again'
  return isRunning ? hint : `${hint}; only a running agent renews`
}

function refusalLines(refusal: string | undefined, mend: string): FeatureHealth[] {
  if (refusal === undefined) return []
  const says = `${refusal}, so peers that check it refuse this agent`
  return [{ about: 'certificate', check: 'revocation', state: 'fault', says, mend }]
}
