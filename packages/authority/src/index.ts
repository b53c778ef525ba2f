/**
 * A certificate authority that issues, renews and revokes the certificates of agents.
 */

export { attestationOf, type CertifiedAttestation } from './attested/attestation-extension.ts'
export type { AttestationPolicy } from './attested/attestation-policy.ts'
export type { AuthorityWarning } from './authority-warnings.ts'
export { type AuthorityOptions, CertificateAuthority } from './certificate-authority.ts'
export { type AuthorityFault, certificateFaults } from './certificate-faults.ts'
export {
  CertificateKeeper,
  type EnrolmentRemote,
  type KeeperOptions,
} from './client/certificate-keeper.ts'
export { type Enrolled, type EnrolOptions, enrol, renewEnrolled } from './client/enrol.ts'
export { type HeldCertificate, loadHeld, saveHeld, type Trust } from './client/held-certificate.ts'
export { askOcsp } from './client/ocsp-client.ts'
export { ResourceFeed } from './client/resource-feed.ts'
export type { ClusterGrantsReader, GrantSource } from './grant-sources.ts'
export { grantSourceText, useGrants } from './grants.ts'
export { nameFieldsOf } from './issuing/certificate-names.ts'
export { decodeEnrolmentToken, encodeEnrolmentToken } from './issuing/enrolment-token.ts'
export type { EnrolmentFault, EnrolmentGrant, TokenOptions } from './issuing/enrolment-tokens.ts'
export type { IssuanceFault, IssuedCertificate } from './issuing/issuance.ts'
export type { IssuerSettings } from './issuing/issuer.ts'
export type { AuthorityAudit, AuthorityEvent } from './ports.ts'
export type { StoredCertificate } from './register/certificate-register.ts'
export { renewRegister } from './register/restored-register.ts'
export {
  certificateFingerprint,
  decodeTrustBundle,
  encodeTrustBundle,
  keyFingerprint,
  type TrustBundle,
} from './revocation/trust-bundle.ts'
export { AuthorityServer, type ListenAddress } from './server/authority-server.ts'
