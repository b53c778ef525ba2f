// The path suites give the reasons of Botan, from whose tests they come. These are Myelin's faults for each.

import type { CertificateFault } from '@myelin/identity/x509'

const reasons: readonly (readonly [RegExp, CertificateFault])[] = [
  [/^Certificate is revoked/, 'certificate_revoked'],
  // A list that cannot be used leaves the status unknown.
  [/CRL|^No revocation data/, 'revocation_unknown'],
  [/^CA certificate not allowed to issue certs/, 'issuer_not_authority'],
  [/^Certificate has expired/, 'certificate_expired'],
  [/^Certificate is not yet valid/, 'certificate_not_yet_valid'],
  [/^Certificate issuer not found/, 'issuer_unknown'],
  [/^Unknown critical extension/, 'critical_extension'],
  [/^Signature error/, 'signature_invalid'],
  [/^Certificate chain too long/, 'path_length'],
  [/too weak|unavailable algorithm/, 'signature_algorithm_unsupported'],
  [/differing algorithm identifiers/, 'certificate_algorithm_mismatch'],
  [/serial number is negative/, 'issuance_serial_number'],
  [/Distinguished name too long/, 'issuance_name'],
  [/version that does not allow it/, 'certificate_version'],
  [/Duplicate certificate extension|duplicate policy/, 'certificate_extension'],
  [/name constraint/, 'name_not_permitted'],
]

/** `reason` is one of Botan, or the fault itself. */
export function isFaultFor(reason: string, fault: string): boolean {
  const [, expected = reason] = reasons.find(([pattern]) => pattern.test(reason)) ?? []
  return fault === expected
}
