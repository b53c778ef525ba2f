/**
 * A certificate authority that issues, renews and revokes the certificates of agents.
 */

export { attestationOf, type CertifiedAttestation } from './attested/attestation-extension.ts'
export type { AttestationPolicy } from './attested/attestation-policy.ts'
export type { AttestationFault } from './attested/evidence-desk.ts'
export { listUrlsOf } from './authority-urls.ts'
export type { AuthorityWarning } from './authority-warnings.ts'
export { type AuthorityOptions, CertificateAuthority } from './certificate-authority.ts'
export { type AuthorityFault, certificateFaults } from './certificate-faults.ts'
export {
  CertificateKeeper,
  type EnrolmentRemote,
  type KeeperEvents,
  type KeeperOptions,
} from './client/certificate-keeper.ts'
export {
  type Enrolled,
  type EnrolOptions,
  enrol,
  type RenewOptions,
  renewEnrolled,
} from './client/enrol.ts'
export { type HeldCertificate, loadHeld, saveHeld, type Trust } from './client/held-certificate.ts'
export { askOcsp, type OcspQuestion } from './client/ocsp-client.ts'
export { ResourceFeed, type ResourceFeedOptions } from './client/resource-feed.ts'
export { AuthorityError, type AuthorityErrorCode } from './errors.ts'
export type {
  ClusterGrantsReader,
  GrantCluster,
  GrantContract,
  GrantSource,
} from './grant-sources.ts'
export { grantSourceText, useGrants } from './grants.ts'
export { nameFieldsOf } from './issuing/certificate-names.ts'
export {
  decodeEnrolmentToken,
  type EnrolmentToken,
  type EnrolmentTokenFault,
  encodeEnrolmentToken,
} from './issuing/enrolment-token.ts'
export type {
  EnrolmentFault,
  EnrolmentGrant,
  MadeToken,
  TokenOptions,
} from './issuing/enrolment-tokens.ts'
export type {
  CertificateFault,
  IssuanceFault,
  IssuedCertificate,
  RenewalFault,
} from './issuing/issuance.ts'
export type { IssuanceRequest, PolicyFault } from './issuing/issuance-policy.ts'
export type { Issuer, IssuerPolicy, IssuerSettings } from './issuing/issuer.ts'
export { isTooShortFor } from './issuing/issuer-rotation.ts'
export type { AuthorityAudit, AuthorityEvent } from './ports.ts'
export type { StoredCertificate } from './register/certificate-register.ts'
export { renewRegister } from './register/restored-register.ts'
export type { PublishedList } from './revocation/list-publisher.ts'
export type { RevocationFault } from './revocation/revocation.ts'
export {
  certificateFingerprint,
  decodeTrustBundle,
  encodeTrustBundle,
  keyFingerprint,
  type TrustBundle,
  type TrustBundleCheck,
  type TrustBundleFault,
} from './revocation/trust-bundle.ts'
export {
  AuthorityServer,
  type AuthorityServerOptions,
  type EnrolmentAddress,
  type ListenAddress,
} from './server/authority-server.ts'
