// The parts of the MLS library (ts-mls) that groups and the conformance suite use. They are
// imported file by file, because the library's index would load its own cryptography and further
// packages.

export { decodeAuthenticatedContent } from 'ts-mls/authenticatedContent.js'
export { defaultClientConfig } from 'ts-mls/clientConfig.js'
export { joinGroup, makePskIndex } from 'ts-mls/clientState.js'
export type { Decoder } from 'ts-mls/codec/tlsDecoder.js'
export type { Encoder } from 'ts-mls/codec/tlsEncoder.js'
export { determineLength } from 'ts-mls/codec/variableLength.js'
export { decodeCommit, encodeCommit } from 'ts-mls/commit.js'
export { applyUpdatePathSecret } from 'ts-mls/createCommit.js'
export type { CiphersuiteImpl } from 'ts-mls/crypto/ciphersuite.js'
export { refhash } from 'ts-mls/crypto/hash.js'
export { decryptWithLabel, encryptWithLabel } from 'ts-mls/crypto/hpke.js'
export { deriveSecret, deriveTreeSecret, expandWithLabel } from 'ts-mls/crypto/kdf.js'
export { signWithLabel, verifyWithLabel } from 'ts-mls/crypto/signature.js'
export {
  createConfirmationTag,
  createContentCommitSignature,
  type FramedContent,
  verifyConfirmationTag,
} from 'ts-mls/framedContent.js'
export { encodeGroupContext, type GroupContext } from 'ts-mls/groupContext.js'
export { verifyGroupInfoConfirmationTag, verifyGroupInfoSignature } from 'ts-mls/groupInfo.js'
export { decodeGroupSecrets, encodeGroupSecrets } from 'ts-mls/groupSecrets.js'
export { makeKeyPackageRef } from 'ts-mls/keyPackage.js'
export { initializeEpoch, mlsExporter } from 'ts-mls/keySchedule.js'
export { verifyLeafNodeSignature } from 'ts-mls/leafNode.js'
export {
  decodeMlsMessage,
  encodeMlsMessage,
  type MLSMessage,
  type MlsPrivateMessage,
  type MlsPublicMessage,
} from 'ts-mls/message.js'
export {
  protect,
  protectApplicationData,
  protectProposal,
  unprotectPrivateMessage,
} from 'ts-mls/messageProtection.js'
export {
  protectProposalPublic,
  protectPublicMessage,
  unprotectPublicMessage,
} from 'ts-mls/messageProtectionPublic.js'
export { verifyParentHashes } from 'ts-mls/parentHash.js'
export { getCommitSecret } from 'ts-mls/pathSecrets.js'
export { computePskSecret } from 'ts-mls/presharedkey.js'
export { type PrivateKeyPath, toPrivateKeyPath } from 'ts-mls/privateKeyPath.js'
export { processMessage } from 'ts-mls/processMessages.js'
export {
  decodeAdd,
  decodeExternalInit,
  decodeGroupContextExtensions,
  decodeProposal,
  decodePSK,
  decodeReinit,
  decodeRemove,
  decodeUpdate,
  encodeAdd,
  encodeExternalInit,
  encodeGroupContextExtensions,
  encodeProposal,
  encodePSK,
  encodeReinit,
  encodeRemove,
  encodeUpdate,
} from 'ts-mls/proposal.js'
export {
  addLeafNode,
  decodeRatchetTree,
  encodeRatchetTree,
  getHpkePublicKey,
  type RatchetTree,
  removeLeafNode,
  resolution,
  updateLeafNode,
} from 'ts-mls/ratchetTree.js'
export {
  createSecretTree,
  deriveKey,
  deriveNonce,
  ratchetUntil,
} from 'ts-mls/secretTree.js'
export { expandSenderDataKey, expandSenderDataNonce } from 'ts-mls/sender.js'
export { createConfirmedHash, createInterimHash } from 'ts-mls/transcriptHash.js'
export { treeHash, treeHashRoot } from 'ts-mls/treeHash.js'
export {
  leafToNodeIndex,
  left,
  nodeWidth,
  parent,
  right,
  root,
  sibling,
  toLeafIndex,
  toNodeIndex,
} from 'ts-mls/treemath.js'
export {
  applyUpdatePath,
  createUpdatePath,
  decodeUpdatePath,
  type UpdatePath,
} from 'ts-mls/updatePath.js'
export { decryptGroupInfo, decryptGroupSecrets } from 'ts-mls/welcome.js'
export { makeOwnKeys } from './joining/own-keys.ts'
export { cipherSuite } from './suite/cipher-suite.ts'
