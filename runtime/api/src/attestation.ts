// The published names of `myelin/attestation`.

export {
  type Attester,
  type AttesterOptions,
  type Evidence,
  type EvidencePolicy,
  type EvidenceVerdict,
  machineAttester,
  verifyEvidence,
} from '@myelin/attestation'
