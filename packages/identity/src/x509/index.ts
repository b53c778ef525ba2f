/**
 * Decodes, verifies and issues X.509 certificates.
 *
 * ```ts
 * // Needs: myelin ca init && myelin ca intermediate europe
 * // Needs: myelin ca issue lab-7 --algorithm ed25519
 * import { readFileSync } from 'node:fs'
 * import { systemClock } from 'myelin/base/system'
 * import { CertificateVerifier, decodePemChain } from 'myelin/identity/x509'
 *
 * const anchors = decodePemChain(readFileSync('.myelin-ca/root.pem', 'utf8'))
 * const chain = decodePemChain(readFileSync('lab-7.pem', 'utf8'))
 * if (!anchors.ok || !chain.ok) throw new Error('not PEM')
 * const verifier = new CertificateVerifier({ clock: systemClock, anchors: anchors.value })
 * const verified = verifier.verify(chain.value)
 * console.log(verified.ok ? verified.value.agent : verified.fault) // prints: 12D3KooW…
 * ```
 */

export { type DerBits, DerReader, derTags, explicitTag, implicitTag } from '../der/der-reader.ts'
export { der } from '../der/der-writer.ts'
export {
  accessMethodOids,
  anyPolicyOid,
  attestationOid,
  attributeOids,
  extensionOids,
  keyPurposeOids,
  type MyelinOids,
  myelinArc,
  myelinOids,
  ocspOids,
} from '../der/oids.ts'
export { decodePem, decodePemChain, encodePem, type PemFault, type PemLabel } from '../der/pem.ts'
export { type PemQuestion, pemProblem } from '../der/pem-problem.ts'
export {
  type AgentBindingFault,
  type AgentBindingSigner,
  agentOf,
  decodeAgentBinding,
  encodeAgentBinding,
} from './certificate/agent-binding.ts'
export {
  type AlgorithmPolicy,
  type Digest,
  legacyAlgorithms,
  modernAlgorithms,
} from './certificate/algorithm-policy.ts'
export {
  type CapabilityFault,
  capabilitiesOf,
  decodeCapabilities,
  encodeCapabilities,
} from './certificate/capability-extension.ts'
export {
  type Certificate,
  type CertificateDecodeFault,
  decodeCertificate,
  isSelfIssued,
} from './certificate/certificate.ts'
export {
  type AuthorityKeyId,
  type BasicConstraints,
  type KeyUsage,
  type KnownExtensions,
  keyUsages,
  type NameConstraints,
  type PolicyConstraints,
  type PolicyMapping,
} from './certificate/certificate-extensions.ts'
export {
  attributeOf,
  type DistinguishedName,
  type NameAttribute,
  nameText,
  readName,
} from './certificate/distinguished-name.ts'
export type { DistributionPoint, DistributionPointName } from './certificate/distribution-point.ts'
export { decodeExtensions, type Extension, type Extensions } from './certificate/extension.ts'
export {
  type GeneralName,
  type GeneralNameKind,
  readGeneralName,
} from './certificate/general-name.ts'
export { keyIdOf, subjectKeyOf } from './certificate/key-id.ts'
export {
  type NetworkFault,
  networkOf,
  networkUri,
  parseSpiffeUri,
  type SpiffeName,
  spiffeUri,
} from './certificate/network-name.ts'
export {
  type CertifiedKey,
  certifiedKeyOf,
  mayNamePostQuantumKey,
  postQuantumKeyIn,
  postQuantumName,
} from './certificate/post-quantum-name.ts'
export type { Rulebook } from './certificate/rulebook.ts'
export {
  hostName,
  isForServer,
  readPublicSuffixes,
  type ServerName,
  type ServerNameOptions,
} from './certificate/server-name.ts'
export {
  checkPublicKey,
  checkSignature,
  type SignatureFault,
} from './certificate/signature-check.ts'
export {
  type AlgorithmIdentifier,
  type PublicKeyInfo,
  readAlgorithm,
  readPublicKey,
  readSigned,
  type SignedObject,
} from './certificate/signed-object.ts'
export {
  parseSubjectUri,
  type SubjectFault,
  type SubjectIdentity,
} from './certificate/subject-identity.ts'
export { chainForTls, hasHybridKey } from './certificate/tls-chain.ts'
export {
  type CertificateTemplate,
  encodeCertificate,
  isSerialNumber,
} from './issuing/certificate-encoder.ts'
export {
  type CertificateIssuer,
  type CertificateParts,
  type CertificateProfileName,
  certificateProfiles,
  makeCertificate,
} from './issuing/certificate-profile.ts'
export {
  type CertificateRequest,
  type CertificateRequestFault,
  type CertificateRequestTemplate,
  decodeCertificateRequest,
  encodeCertificateRequest,
} from './issuing/certificate-request.ts'
export { type AuthorityAccess, extension } from './issuing/extension-encoder.ts'
export { encodeGeneralName, encodeName, type NameFields } from './issuing/name-encoder.ts'
export {
  encodeOcspCertificateId,
  encodeOcspFailure,
  encodeOcspResponse,
  type OcspAnswer,
  type OcspFailure,
  type OcspResponseTemplate,
  type OcspStatus,
} from './issuing/ocsp-response-encoder.ts'
export {
  encodeRevocationList,
  type RevocationListTemplate,
  type RevokedEntry,
} from './issuing/revocation-list-encoder.ts'
export { type SelfSigned, type SelfSignedOptions, selfSigned } from './issuing/self-signed.ts'
export type {
  CertificatePolicy,
  CertificatePurpose,
  PolicyRefusal,
} from './path/certificate-policy.ts'
export {
  CertificateVerifier,
  type CertificateVerifierOptions,
  type EpochWatcher,
  type VerifyOptions,
} from './path/certificate-verifier.ts'
export type { CertificateFault, VerifiedCertificate } from './path/chain-judge.ts'
export {
  decodeOcspRequest,
  encodeOcspRequest,
  type OcspCertificateId,
  type OcspRequest,
  type OcspRequestFault,
} from './revocation/ocsp-request.ts'
export {
  decodeOcspResponse,
  judgeOcspResponse,
  type OcspDecodeFault,
  type OcspFault,
  type OcspQuery,
  type OcspResponse,
  type OcspSingle,
} from './revocation/ocsp-response.ts'
export type { RevocationFault, RevocationMode } from './revocation/revocation-check.ts'
export {
  decodeRevocationList,
  entryKey,
  type RevocationList,
  type RevocationListFault,
  type RevokedCertificate,
} from './revocation/revocation-list.ts'
export type { RevocationUpdateFault, SignedCrl } from './revocation/revocation-lists.ts'
export { type RevocationReason, revocationReasons } from './revocation/revocation-reason.ts'
