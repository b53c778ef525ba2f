/**
 * The identity of agents, and the agents that they trust.
 */
export {
  type AgentId,
  agentIdOf,
  parseAgentId,
  publicKeyOf,
  readAgentId,
  shortAgentId,
} from './agent-id.ts'
export {
  type AgentIdentity,
  AgentKeys,
  type AgentSigner,
  ProvidedAgentKeys,
} from './agent-key.ts'
export { agentNameRule, agentNameText, readAgentName } from './agent-name.ts'
export {
  allCapabilities,
  type CapabilityMask,
  type CapabilityName,
  capabilityBits,
  capabilityMaskOf,
  capabilityNames,
  capabilityText,
  hasCapabilities,
  noCapabilities,
} from './capabilities.ts'
export { IdentityError, type IdentityErrorCode } from './errors.ts'
export { type KeyFileOptions, loadAgentKeys, saveAgentKeys } from './key-file.ts'
export { type FileKeysOptions, fileKeys } from './keys/file-keys.ts'
export { openHomeKey } from './keys/home-key.ts'
export { openOrMake } from './keys/key-document.ts'
export { readStoredKey, type StoredKey } from './keys/key-encryption.ts'
export { checkKeyLabel } from './keys/key-label.ts'
export { MemoryKey } from './keys/memory-key.ts'
export { sealHome, sealingPassphrase } from './keys/provider-seal.ts'
export { publicKeyFrom } from './keys/public-key.ts'
export { encryptPlainSecret, isSealedSecret, openSecret, sealSecret } from './keys/sealed-secret.ts'
export {
  type KeyAlgorithm,
  type KeyEntry,
  type KeyProvider,
  keyAlgorithms,
  type SigningKey,
} from './keys/signing-key.ts'
export { ownerOfStaticKey, sealStaticKey, unsealStaticKey } from './keys/static-key-file.ts'
export { batchEnvelopesMax, mailNeverMs } from './limits.ts'
export { MailKeys, mailKeyId, mailKeyIdBytes, mailKeyOf } from './mail/mail-keys.ts'
export {
  inspectSealedMail,
  openSealedMail,
  type SealedMail,
  type SealedMailFault,
  type SealedMailHead,
  sealedMailBytesMax,
  sealedMailOverheadBytesMax,
  sealedMailTypeName,
  sealMail,
} from './mail/sealed-mail.ts'
export {
  type BatchedEnvelope,
  batchLeaf,
  sealBatch,
  splitBatched,
} from './mail/signed-batch.ts'
export {
  type EnvelopeSigner,
  openEnvelope,
  sealEnvelope,
  signEnvelope,
  verifyEnvelope,
  verifyEnvelopeApart,
} from './mail/signed-envelope.ts'
export { type BatchClaim, claimOfBatch, VerifiedBatches } from './mail/verified-batches.ts'
export { isP256Companion, type P256Companion, prepareP256Companion } from './p256-companion.ts'
export {
  checkPeerRecordTime,
  createPeerRecord,
  decodePeerRecord,
  type PeerRecord,
  type PeerRecordFault,
  type PeerRecordFields,
  recordKeyAlgorithms,
  signPeerRecord,
} from './peer-record.ts'
export { type DocumentForm, SharedDocument } from './shared-document.ts'
export { statementBytes, verifyStatement } from './statement.ts'
export { peerRole } from './trust/default-roles.ts'
export {
  decodeJoinToken,
  encodeJoinToken,
  type IssueOptions,
  type JoinToken,
  JoinTokenBook,
  type JoinTokenFault,
  newJoinSecret,
  type Redeemed,
  type TokenRights,
} from './trust/join-token.ts'
export { MeshKey } from './trust/mesh-key.ts'
export type { MeshMembership } from './trust/mesh-pass.ts'
export { changedRoles, holderEntry, issuerEntry, rolesOr } from './trust/new-entries.ts'
export { decodeTokenText, encodeTokenText, type TokenTextFault } from './trust/token-text.ts'
export {
  hasFixedRoles,
  isOnlyRelay,
  type TrustChange,
  type TrustEntry,
  TrustStore,
  trustForm,
} from './trust/trust-store.ts'
