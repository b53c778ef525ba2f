// Finds the kind of evidence, checks that it is genuine, and then applies the policy.

import { BaseError, hexEncode, latin1Decode } from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { readAndroid } from './android.ts'
import { readCca, readPsa } from './arm.ts'
import {
  type Attested,
  type Evidence,
  type EvidenceKind,
  type EvidencePolicy,
  type EvidenceRefusal,
  type EvidenceVerdict,
  evidenceKinds,
  malformed,
  refuse,
  weaknesses,
} from './evidence.ts'
import { readIntel } from './intel.ts'
import { certificatesMax, collateralBytesMax, reportBytesMax } from './limits.ts'
import { readNitro } from './nitro.ts'
import { readSevSnp } from './sev-snp.ts'
import { decodeSign1, mapOf, untagged } from './signatures.ts'
import { readTpm } from './tpm.ts'

const evidenceRules: OptionRules<Evidence> = {
  report: is.bytes,
  certificates: is.list,
  collateral: is.text,
  eventLog: is.bytes,
}

const evidencePolicyRules: OptionRules<EvidencePolicy> = {
  kind: is.oneOf(...evidenceKinds),
  atMs: is.number,
  nonce: is.bytes,
  measurements: is.list,
  claims: is.object,
  roots: is.list,
  keys: is.list,
  allow: is.list,
}

/** Verifies evidence without using the network. Throws `ATTESTATION_PACKAGE` if Intel's verifier is missing. */
export async function verifyEvidence(
  evidence: Evidence,
  policy: EvidencePolicy = {},
): Promise<EvidenceVerdict> {
  checkOptions('verifyEvidence', policy, evidencePolicyRules)
  if (!is.bytes.accepts(evidence?.report)) {
    const message = 'verifyEvidence takes the bytes of the evidence as { report }'
    throw new BaseError('BASE_OPTION', message, { kind: 'usage' })
  }
  checkOptions('verifyEvidence', evidence, evidenceRules)
  const { report, collateral = '', certificates = [] } = evidence
  if (
    report.length > reportBytesMax ||
    collateral.length > collateralBytesMax ||
    certificates.length > certificatesMax
  )
    return refuse('evidence_too_large', 'it is larger than any genuine evidence')
  if (!Number.isFinite(policy.atMs ?? 0))
    return refuse('evidence_expired', 'the time of the policy is not a number')
  const verdict = await read(evidence, policy)
  if (!verdict.ok) return verdict
  const otherKind = verifyKind(verdict.value.kind, policy)
  if (otherKind !== undefined) return otherKind
  if (evidence.eventLog !== undefined && verdict.value.kind !== 'tpm')
    return refuse(
      'evidence_event_log',
      `no event log is replayed for the kind ${verdict.value.kind}; require a claim`,
    )
  const refusal = judge(verdict.value, policy)
  return refusal === undefined ? verdict : { ...refusal, found: verdict.value }
}

/**
 * Keys and roots are trusted for one kind. The attestation key of a TPM also signs a token of Arm
 * with any measurement, and a key below the root of Android a document of Nitro.
 */
function verifyKind(found: EvidenceKind, policy: EvidencePolicy): EvidenceRefusal | undefined {
  const { keys = [], roots = [], kind = keys.length > 0 ? 'tpm' : undefined } = policy
  if (kind === undefined && roots.length > 0)
    return refuse('evidence_kind', 'name the kind of evidence for which the root is trusted')
  if (kind !== undefined && kind !== found)
    return refuse('evidence_kind', `it is of the kind ${found}, not ${kind}`)
  return keys.length === 0 || ['tpm', 'psa', 'cca'].includes(found)
    ? undefined
    : refuse('evidence_key', `no key can be required of the kind ${found}; require a claim`)
}

function read(
  evidence: Evidence,
  policy: EvidencePolicy,
): EvidenceVerdict | Promise<EvidenceVerdict> {
  const { report } = evidence
  const head = hexEncode(report.subarray(0, 4))
  const text = latin1Decode(report.subarray(0, 64)).trimStart()
  // AMD writes a version in four bytes; Intel a version and the type of its key in two each.
  if (/^0[2-5]000000/.test(head)) return readSevSnp(evidence, policy)
  if (/^0[3-5]000200/.test(head)) return readIntel(evidence, policy)
  if (text.startsWith('-----BEGIN CERTIFICATE')) return readAndroid(evidence, policy)
  if (text.startsWith('{')) return readTpm(evidence, policy)
  if (head.startsWith('d9018f')) {
    const tokens = mapOf(untagged(report, 399))
    return tokens === undefined ? malformed : readCca(tokens, policy)
  }
  if (!/^(?:d2)?84/.test(head))
    return refuse('evidence_unknown', 'it is no signed evidence of a known kind')
  const signed = decodeSign1(report)
  if (signed === undefined) return malformed
  return signed.claims.has('cabundle') ? readNitro(signed, policy) : readPsa(signed, policy)
}

function judge(found: Attested, policy: EvidencePolicy): EvidenceRefusal | undefined {
  const { allow = [], nonce, measurements, claims = {} } = policy
  for (const name of weaknesses) {
    if (allow.includes(name)) continue
    const reason = found.weaknesses[name]
    if (name === 'no-nonce') {
      if (found.nonce === '') return refuse('evidence_nonce', 'it has no nonce')
    } else if (reason !== undefined) return refuse(`evidence_${name}`, reason)
  }
  // A field of 64 bytes holds a shorter nonce with zeros after it.
  const asked = nonce && hexEncode(nonce)
  if (asked !== undefined && found.nonce !== asked && found.nonce !== asked.padEnd(128, '0'))
    return refuse('evidence_nonce', 'it answers another nonce')
  if (measurements?.some((one) => one !== '' && one.toLowerCase() === found.measurement) === false)
    return refuse('evidence_measurement', 'other software was started')
  const other = Object.keys(claims).find((name) => found.claims[name] !== claims[name])
  return other === undefined
    ? undefined
    : refuse('evidence_claim', `the claim ${other} has another value`)
}
