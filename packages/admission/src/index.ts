/** Who may have a session with an agent: trust, certificates, mesh keys and policies. */

export { rulesOf, unknownRole } from './access-rules.ts'
export { AgentAccess, openAgentAccess } from './agent-access.ts'
export { anonymousPathCheck } from './anonymous-paths.ts'
export { CarriedCredentials } from './carried-credentials.ts'
export {
  answerAbout,
  askForCertificate,
  type Fetching,
  serveCertificates,
} from './certificate-question.ts'
export { AgentCertificates, heldCertificateName } from './certificates/agent-certificates.ts'
export { isNearItsEnd, ownCertificates, watchExpiry } from './certificates/certificate-expiry.ts'
export { type CertificateMaterial, certificatesIn } from './certificates/certificate-material.ts'
export { notedOf } from './certificates/certificate-notes.ts'
export type { Delegator } from './certificates/delegation-grant.ts'
export { stapleVerifier } from './certificates/must-staple.ts'
export { renewedFiles } from './certificates/pem-files.ts'
export { decodeStoredList, storedListsFolder } from './certificates/stored-lists.ts'
export { openTlsFiles } from './certificates/tls-files.ts'
export { HomeWatch, homeLookMs } from './home-watch.ts'
export { hybridPinsFolder } from './hybrid-pins.ts'
export { watchMeshKey } from './mesh-key-watch.ts'
export { MeshTrust, openMeshTrust } from './mesh-trust.ts'
export { PeerAuthorizer } from './peer-authorizer.ts'
export { type PeerExplanation, vouchers } from './peer-explanation.ts'
export { isUnshown } from './peer-facts.ts'
export { isChosen, peerRoomOf } from './peer-room.ts'
export { readPolicyFile } from './policy-file.ts'
export type { PostQuantumRule } from './post-quantum-rule.ts'
export { isHandshakeRefusal } from './refusals.ts'
export { removalReason, revokedAgentsForm } from './revoked-agents.ts'
export { SecondRuns } from './second-runs.ts'
export { reviewSessions } from './session-review.ts'
export type { Visitors } from './visitors.ts'
