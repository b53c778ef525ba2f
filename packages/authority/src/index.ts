/**
 * A certificate authority that issues, renews and revokes the certificates of agents.
 *
 * ```ts
 * import { CertificateAuthority } from 'myelin/authority'
 * import { memoryStore, systemRandom } from 'myelin/base/system'
 * import { fileKeys, MemoryKey } from 'myelin/identity'
 * import { certificateProfiles } from 'myelin/identity/x509'
 *
 * const keys = fileKeys({ store: memoryStore(), passphrase: undefined, random: systemRandom })
 * using authority = await CertificateAuthority.open({ path: ':memory:', keys })
 * const common = { algorithm: 'ml-dsa-65', capabilities: 0xff, policy: {} } as const
 * await authority.createIssuer('root', {
 *   ...common,
 *   profile: 'root',
 *   subject: { commonName: 'Example Root' },
 *   lifetimeMs: certificateProfiles.root.lifetimeMs,
 * })
 * await authority.createIssuer('europe', {
 *   ...common,
 *   profile: 'intermediate',
 *   parent: 'root',
 *   subject: { commonName: 'Example Europe' },
 *   lifetimeMs: certificateProfiles.intermediate.lifetimeMs,
 * })
 * const issued = await authority.issue({
 *   profile: 'agent',
 *   subject: { commonName: 'lab-7' },
 *   publicKey: MemoryKey.generate('ed25519').publicKey,
 *   capabilities: 0x07,
 * })
 * if (!issued.ok) throw new Error(issued.fault)
 * await authority.revoke(issued.value.certificate.serialNumber, 'keyCompromise')
 * console.log(authority.issuers.all().map(({ label }) => label)) // prints: [ 'root-1', 'europe-1' ]
 * ```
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
