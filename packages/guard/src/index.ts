/**
 * Permissions for message types by role, rate limits, and a log of every refusal.
 */

export type { Rates } from './allowance.ts'
export { containedFault, containedFaultKind } from './contained-fault.ts'
export type { Alarm, AnomalyKind } from './detectors/alarm.ts'
export { AnomalyWatch } from './detectors/anomaly-watch.ts'
export { GuardError } from './errors.ts'
export { explainPolicy } from './explanation.ts'
export { Gate, type Verdict } from './gate.ts'
export { blockOf, Guard, type GuardOptions } from './guard.ts'
export {
  type AdmissionStep,
  admissionSteps,
  authorizePeer,
  type CertificateFinding,
  isLapse,
  type PeerDecision,
  type PeerFacts,
  type Refused,
  type Standing,
  type Voucher,
} from './peer-decision.ts'
export { defaultPolicy } from './policy/default-policy.ts'
export { NetworkList, networkOf, networkProblem, parseNetwork } from './policy/network-list.ts'
export { allows, checkPolicy, type Policy, type RoleRules } from './policy/policy.ts'
export { readPolicyDocument } from './policy/policy-document.ts'
export type { AccessRequest, PolicyEngine } from './policy/policy-engine.ts'
export { neuralCapabilities, type TypeRegister } from './policy/required-capabilities.ts'
export { defaultRules, type Rules } from './policy/rules.ts'
export { type Incident, Responder } from './responder.ts'
export { compromiseStatement, type Evidence, verifyEvidence } from './response/evidence.ts'
export {
  type AlarmSeverity,
  alarmSeverities,
  defaultResponse,
  type ResponseAction,
  type ResponseRules,
} from './response/response-rules.ts'
export type { Restraint } from './response/restraints.ts'
export type { Grant } from './rulebook.ts'
export { type RecordedEvent, type SecurityEvent, SecurityLog } from './security-log.ts'
export { TokenBucket } from './token-bucket.ts'
export type { Access, AccessTerms } from './tokens/access-terms.ts'
export {
  issueAccessToken,
  lendAccessToken,
  openAccessToken,
  readAccessToken,
  type TokenSigner,
} from './tokens/access-token.ts'
