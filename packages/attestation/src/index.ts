/**
 * Verifies evidence of trusted hardware.
 *
 * ```ts
 * import { verifyEvidence } from 'myelin/attestation'
 *
 * const verdict = await verifyEvidence({ report: new Uint8Array(8) }, { nonce: new Uint8Array(32) })
 * console.log(verdict.ok ? verdict.value.measurement : verdict.fault) // prints: evidence_unknown
 * ```
 */
export {
  type Attester,
  type AttesterOptions,
  type EvidenceSource,
  machineAttester,
} from './attester.ts'
export { replayEventLog } from './event-log.ts'
export {
  type Evidence,
  type EvidenceFault,
  type EvidenceKind,
  type EvidencePolicy,
  type EvidenceRefusal,
  type EvidenceVerdict,
  evidenceKinds,
  type Weakness,
  weaknesses,
} from './evidence.ts'
export { challengeTpm } from './tpm-credential.ts'
export { verifyEvidence } from './verify-evidence.ts'
