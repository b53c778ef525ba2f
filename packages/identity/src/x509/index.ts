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

export { DerReader, derTags, explicitTag } from '../der/der-reader.ts'
export { der } from '../der/der-writer.ts'
export {
  attestationOid,
  attributeOids,
  extensionOids,
  keyPurposeOids,
  myelinArc,
  myelinOids,
  ocspOids,
} from '../der/oids.ts'
export { decodePem, decodePemChain, encodePem, type PemLabel } from '../der/pem.ts'
export { pemProblem } from '../der/pem-problem.ts'
export {
  type AgentBindingSigner,
  agentOf,
  decodeAgentBinding,
  encodeAgentBinding,
} from './certificate/agent-binding.ts'
export { legacyAlgorithms, modernAlgorithms } from './certificate/algorithm-policy.ts'
export {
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
export { attributeOf, type DistinguishedName, nameText } from './certificate/distinguished-name.ts'
export type { DistributionPoint } from './certificate/distribution-point.ts'
export type { Extension, Extensions } from './certificate/extension.ts'
export { type GeneralName, readGeneralName } from './certificate/general-name.ts'
export { keyIdOf, subjectKeyOf } from './certificate/key-id.ts'
export { networkOf, networkUri, parseSpiffeUri, spiffeUri } from './certificate/network-name.ts'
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
export { checkPublicKey, checkSignature } from './certificate/signature-check.ts'
export {
  type AlgorithmIdentifier,
  readAlgorithm,
  type SignedObject,
} from './certificate/signed-object.ts'
export { chainForTls, hasHybridKey } from './certificate/tls-chain.ts'
export { encodeCertificate } from './issuing/certificate-encoder.ts'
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
  decodeCertificateRequest,
  encodeCertificateRequest,
} from './issuing/certificate-request.ts'
export { extension } from './issuing/extension-encoder.ts'
export { encodeGeneralName, encodeName, type NameFields } from './issuing/name-encoder.ts'
export {
  encodeOcspCertificateId,
  encodeOcspFailure,
  encodeOcspResponse,
  type OcspStatus,
} from './issuing/ocsp-response-encoder.ts'
export {
  encodeRevocationList,
  type RevocationListTemplate,
  type RevokedEntry,
} from './issuing/revocation-list-encoder.ts'
export { selfSigned } from './issuing/self-signed.ts'
export type { CertificatePolicy } from './path/certificate-policy.ts'
export {
  CertificateVerifier,
  type CertificateVerifierOptions,
  type VerifyOptions,
} from './path/certificate-verifier.ts'
export type { CertificateFault, VerifiedCertificate } from './path/chain-judge.ts'
export {
  decodeOcspRequest,
  encodeOcspRequest,
  type OcspCertificateId,
} from './revocation/ocsp-request.ts'
export {
  decodeOcspResponse,
  type OcspResponse,
  verifyOcspResponse,
} from './revocation/ocsp-response.ts'
export type { RevocationMode } from './revocation/revocation-check.ts'
export {
  decodeRevocationList,
  entryKey,
  type RevocationList,
} from './revocation/revocation-list.ts'
export type { SignedCrl } from './revocation/revocation-lists.ts'
export { type RevocationReason, revocationReasons } from './revocation/revocation-reason.ts'
