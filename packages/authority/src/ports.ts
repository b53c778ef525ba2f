// What the authority needs from other parts.

import type { CapabilityMask } from '@myelin/identity'
import type { CertificateProfileName, RevocationReason } from '@myelin/identity/x509'

/** An action of the authority, for the audit log. No field contains a secret. */
export type AuthorityEvent =
  | {
      readonly kind: 'certificate-issued'
      readonly issuer: string
      /** In hexadecimal. */
      readonly serialNumber: string
      readonly subject: string
      readonly profile: CertificateProfileName
      readonly capabilities: CapabilityMask | undefined
      readonly notAfterMs: number
      /** The serial number of the certificate that this one replaces. */
      readonly renews?: string
      /** The kind of evidence that was verified, its measurement and its weaknesses, with spaces. */
      readonly attested?: string
    }
  | {
      readonly kind: 'certificate-revoked'
      readonly issuer: string
      readonly serialNumber: string
      readonly reason: RevocationReason
    }
  | { readonly kind: 'issuer-distrusted'; readonly issuer: string }
  | {
      readonly kind: 'measurement-retired'
      readonly measurement: string
      readonly successors: readonly string[]
    }
  | { readonly kind: 'measurement-reinstated'; readonly measurement: string }
  /** The BBS key, in hexadecimal, that signs the anonymous credentials of a day since 1970. */
  | { readonly kind: 'credential-key'; readonly day: number; readonly key: string }

/** The audit log. If `record` rejects, the request is not answered, and the event is sent again. */
export interface AuthorityAudit {
  /** Resolves when the event is durable. `atMs` is the time of the event, which may be long ago. */
  record(event: AuthorityEvent, atMs: number): Promise<void>
}
