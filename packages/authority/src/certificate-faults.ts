// Explains the faults of the authority to people.

import type { CertificateRequestFault } from '@myelin/identity/x509'
import { evidenceFaults } from './attested/evidence-faults.ts'
import type { RenewalFault } from './issuing/issuance.ts'
import type { RevocationFault } from './revocation/revocation.ts'

/** Any fault of the authority. */
export type AuthorityFault = CertificateRequestFault | RenewalFault | RevocationFault

/** The explanation and remedy for each fault. */
export const certificateFaults: Readonly<Record<AuthorityFault, string>> = {
  ...evidenceFaults,
  request_too_large: 'the request is too large; send a single PKCS #10 request',
  request_malformed: 'the file is not a PKCS #10 request; create one with "openssl req -new"',
  request_key_algorithm:
    'this kind of key is not supported; use Ed25519, P-256, P-384, RSA of 2,048 to 4,096 bits or ML-DSA',
  request_signature:
    'the request is not signed by its own key, or with a weak digest; create a new one',
  profile_not_allowed:
    'the issuer does not sign this kind of certificate; choose another issuer or profile',
  key_algorithm:
    'this kind of key is not supported; use Ed25519, P-256, P-384, RSA of 2,048 to 4,096 bits or ML-DSA',
  agent_binding: 'the agent has not signed this key; create a new binding',
  names_too_many: 'there are too many names for one certificate; use fewer',
  name_malformed:
    'a name is not allowed in a certificate; use hosts, addresses, URIs, countries of two letters',
  name_not_allowed: 'the issuer does not sign one of the names; choose another name or issuer',
  organization_not_allowed: 'the issuer signs for another organization; leave it out or correct it',
  capabilities_above_issuer: 'the issuer may not grant all of these capabilities; ask for fewer',
  issuer_unknown:
    'there is no such issuer, or there are several; name one of those in "myelin ca show", or create one with "myelin ca intermediate"',
  issuer_key_absent: 'the key of the issuer is not available; run this where the key is',
  grants_unreadable: 'the grants cannot be read; check their RPC server or cluster, and try again',
  certificate_unknown:
    'this authority has not signed the certificate; "myelin ca show" lists those that it has signed',
  certificate_expired:
    'the certificate has expired; issue a new one, or allow its renewal with "myelin ca recover"',
  certificate_revoked: 'the certificate is revoked; issue a new one',
  issuer_distrusted: 'its issuer is revoked; allow its renewal with "myelin ca recover"',
  renewal_same_key: 'a new certificate needs a new key; generate one',
  agent_mismatch: 'the old certificate belongs to another agent; issue a new one',
}
