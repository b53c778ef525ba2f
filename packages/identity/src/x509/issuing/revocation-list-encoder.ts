// Creates complete certificate revocation lists of version 2, with number and next update (RFC 5280
// §5).

import { derTags } from '../../der/der-reader.ts'
import { der } from '../../der/der-writer.ts'
import { extensionOids } from '../../der/oids.ts'
import type { SigningKey } from '../../keys/signing-key.ts'
import { keyIdOf } from '../certificate/key-id.ts'
import { type RevocationReason, revocationReasons } from '../revocation/revocation-reason.ts'
import { extension } from './extension-encoder.ts'
import { encodeSigned, signatureIdentifier } from './signature-encoder.ts'

/** A revoked certificate in a new list. */
export interface RevokedEntry {
  readonly serialNumber: Uint8Array
  readonly revokedMs: number
  readonly reason: RevocationReason
}

/** The content of a new revocation list. */
export interface RevocationListTemplate {
  /** The DER of the issuer's name, as in its certificate. */
  readonly issuer: Uint8Array
  /** The same as in `CertificateIssuer`. */
  readonly issuerKeyId?: Uint8Array | undefined
  /** Must be higher than that of all previous lists (§5.2.3). */
  readonly number: number
  readonly thisUpdateMs: number
  /**
   * When the next list is due. From then on, verifiers in the mode `hard` refuse all certificates
   * of the issuer.
   */
  readonly nextUpdateMs: number
  readonly revoked: Iterable<RevokedEntry>
  /** States that the list keeps the revoked certificates that have expired since this time. */
  readonly expiredSinceMs?: number | undefined
}

/** Returns the DER of the CertificateList. */
export function encodeRevocationList(
  template: RevocationListTemplate,
  issuerKey: SigningKey,
): Promise<Uint8Array> {
  const { expiredSinceMs } = template
  const entries = Array.from(template.revoked, encodeEntry)
  const extensions = der.sequence(
    extension.authorityKeyId(template.issuerKeyId ?? keyIdOf(issuerKey.publicKey)),
    extension.of(extensionOids.crlNumber, der.integer(template.number)),
    ...(expiredSinceMs === undefined
      ? []
      : [extension.of(extensionOids.expiredCertsOnCrl, der.generalizedTime(expiredSinceMs))]),
  )
  const toBeSigned = der.sequence(
    // Version 2 is the number 1.
    der.integer(1),
    signatureIdentifier(issuerKey.algorithm),
    template.issuer,
    der.time(template.thisUpdateMs),
    der.time(template.nextUpdateMs),
    // §5.1.2.6: the list of entries is absent if nothing is revoked.
    ...(entries.length === 0 ? [] : [der.sequence(...entries)]),
    der.explicit(0, extensions),
  )
  return encodeSigned(toBeSigned, issuerKey)
}

function encodeEntry({ serialNumber, revokedMs, reason }: RevokedEntry): Uint8Array {
  const code = revocationReasons[reason]
  const value = der.value(derTags.enumerated, Uint8Array.of(code))
  return der.sequence(
    der.integer(serialNumber),
    der.time(revokedMs),
    // §5.3.1: the reason `unspecified` is expressed by leaving it out.
    ...(code === 0 ? [] : [der.sequence(extension.of(extensionOids.reasonCode, value))]),
  )
}
