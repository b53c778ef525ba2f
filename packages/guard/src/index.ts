/**
 * Permissions for message types by role, rate limits, and a log of every refusal.
 */

export { Allowance, type Excess, type Rates } from './allowance.ts'
export { containedFault, containedFaultKind } from './contained-fault.ts'
export { type Alarm, type AnomalyKind, anomalyKinds } from './detectors/alarm.ts'
export { AnomalyWatch, type AnomalyWatchOptions } from './detectors/anomaly-watch.ts'
export type { TrafficSample } from './detectors/traffic-watch.ts'
export { GuardError, type GuardErrorCode } from './errors.ts'
export { type Explanation, explainPolicy, type PolicyQuestion } from './explanation.ts'
export { Gate, type Verdict } from './gate.ts'
export { blockOf, Guard, type GuardOptions, type GuardWatcher, type RuleChanges } from './guard.ts'
export {
  type CertificateFinding,
  isLapse,
  type Judgement,
  type JudgementStep,
  judgementSteps,
  judgePeer,
  lacksPostQuantumKey,
  type PeerFacts,
  type Refused,
  type Standing,
  type Voucher,
} from './judgement.ts'
export { accessTokenBytesMax, defaultRates } from './limits.ts'
export { defaultPolicy } from './policy/default-policy.ts'
export {
  NetworkList,
  type Networks,
  networkOf,
  networkProblem,
  parseNetwork,
} from './policy/network-list.ts'
export { allows, checkPolicy, type Policy, type RoleRules } from './policy/policy.ts'
export { type PolicyFault, type ReadPolicy, readPolicyDocument } from './policy/policy-document.ts'
export type { AccessRequest, PolicyEngine } from './policy/policy-engine.ts'
export { neuralCapabilities, type TypeRegister } from './policy/required-capabilities.ts'
export { defaultRules, type Rules } from './policy/rules.ts'
export {
  type Incident,
  type IncidentWatcher,
  Responder,
  type ResponderParts,
} from './responder.ts'
export {
  compromiseStatement,
  type Evidence,
  type EvidenceFault,
  type Proof,
  verifyEvidence,
} from './response/evidence.ts'
export {
  type AlarmSeverity,
  alarmSeverities,
  defaultResponse,
  type ResponseAction,
  type ResponseRules,
  type RestraintKind,
} from './response/response-rules.ts'
export type { Restraint, Restraints } from './response/restraints.ts'
export type { Grant } from './rulebook.ts'
export {
  type RecordedEvent,
  type SecurityEvent,
  SecurityLog,
  type Severity,
} from './security-log.ts'
export { type Rate, TokenBucket } from './token-bucket.ts'
export type { Access, AccessTerms } from './tokens/access-terms.ts'
export {
  type AccessCheck,
  type AccessTokenFault,
  issueAccessToken,
  lendAccessToken,
  openAccessToken,
  readAccessToken,
  type TokenSigner,
} from './tokens/access-token.ts'
export type { LoanFault } from './tokens/loans.ts'
