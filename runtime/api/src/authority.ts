// The published names of `myelin/authority`.

export {
  CertificateKeeper,
  type Enrolled,
  type EnrolOptions,
  enrol,
  type GrantSource,
  type HeldCertificate,
  type KeeperOptions,
  type Trust,
  useGrants,
} from '@myelin/authority'
