// The published names of `myelin/identity/x509`.

export {
  type Certificate,
  CertificateVerifier,
  type CertificateVerifierOptions,
  decodePemChain,
  isForServer,
  type RevocationList,
  readPublicSuffixes,
  type ServerName,
  type ServerNameOptions,
  type VerifiedCertificate,
  type VerifyOptions,
} from '@myelin/identity/x509'
