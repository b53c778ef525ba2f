// The object identifiers in certificates, CRLs and OCSP responses, with the sections that define
// them.

/** Extensions of certificates and CRLs (RFC 5280 §4.2, §5.2, §5.3). */
export const extensionOids = {
  subjectKeyId: '2.5.29.14',
  keyUsage: '2.5.29.15',
  subjectAltNames: '2.5.29.17',
  issuerAltNames: '2.5.29.18',
  basicConstraints: '2.5.29.19',
  crlNumber: '2.5.29.20',
  reasonCode: '2.5.29.21',
  invalidityDate: '2.5.29.24',
  deltaCrlIndicator: '2.5.29.27',
  issuingDistributionPoint: '2.5.29.28',
  certificateIssuer: '2.5.29.29',
  nameConstraints: '2.5.29.30',
  crlDistributionPoints: '2.5.29.31',
  certificatePolicies: '2.5.29.32',
  policyMappings: '2.5.29.33',
  authorityKeyId: '2.5.29.35',
  policyConstraints: '2.5.29.36',
  extendedKeyUsage: '2.5.29.37',
  freshestCrl: '2.5.29.46',
  inhibitAnyPolicy: '2.5.29.54',
  /** ITU-T X.509 §9.5.2.8. */
  expiredCertsOnCrl: '2.5.29.60',
  authorityInfoAccess: '1.3.6.1.5.5.7.1.1',
  /** RFC 7633 §3. */
  tlsFeature: '1.3.6.1.5.5.7.1.24',
} as const

/** Extended key usages (RFC 5280 §4.2.1.12). */
export const keyPurposeOids = {
  any: '2.5.29.37.0',
  serverAuth: '1.3.6.1.5.5.7.3.1',
  clientAuth: '1.3.6.1.5.5.7.3.2',
  codeSigning: '1.3.6.1.5.5.7.3.3',
  emailProtection: '1.3.6.1.5.5.7.3.4',
  timeStamping: '1.3.6.1.5.5.7.3.8',
  ocspSigning: '1.3.6.1.5.5.7.3.9',
} as const

/** Kinds of addresses for information about an authority (RFC 5280 §4.2.2.1). */
export const accessMethodOids = {
  ocsp: '1.3.6.1.5.5.7.48.1',
  caIssuers: '1.3.6.1.5.5.7.48.2',
} as const

/** Parts of a name (RFC 5280 appendix A.1, RFC 4519). */
export const attributeOids = {
  commonName: '2.5.4.3',
  surname: '2.5.4.4',
  serialNumber: '2.5.4.5',
  country: '2.5.4.6',
  locality: '2.5.4.7',
  state: '2.5.4.8',
  organization: '2.5.4.10',
  organizationalUnit: '2.5.4.11',
  domainComponent: '0.9.2342.19200300.100.1.25',
  emailAddress: '1.2.840.113549.1.9.1',
} as const

/** Stands for any certificate policy. */
export const anyPolicyOid = '2.5.29.32.0'

/** OCSP (RFC 6960 §4.2.1, §4.4.1, §4.2.2.2.1). */
export const ocspOids = {
  basicResponse: '1.3.6.1.5.5.7.48.1.1',
  nonce: '1.3.6.1.5.5.7.48.1.2',
  noCheck: '1.3.6.1.5.5.7.48.1.5',
} as const

/**
 * The object identifier below which Myelin's own extensions are. The enterprise number 99999 is not
 * assigned, and other software uses it too. If you have a number of your own, set it for the
 * authority and the verifier.
 */
export const myelinArc = '1.3.6.1.4.1.99999'

/** The object identifiers of Myelin's extensions. */
export interface MyelinOids {
  /** The capability extension. */
  readonly capabilities: string
  /** The binding of certificate and agent. */
  readonly agentBinding: string
  /**
   * The extended key usage "Neural Network Authentication", which is used together with clientAuth
   * and serverAuth.
   */
  readonly networkAuth: string
}

/** Returns the object identifiers below `arc`. */
export function myelinOids(arc: string = myelinArc): MyelinOids {
  return { capabilities: `${arc}.1`, agentBinding: `${arc}.2`, networkAuth: `${arc}.3` }
}

/** The extension in which an authority records that it has verified evidence of trusted hardware. */
export const attestationOid = `${myelinArc}.4`
