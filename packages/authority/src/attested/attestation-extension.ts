// What the authority has verified, in the certificate. The extension is not critical.
//
//   Attestation ::= SEQUENCE {
//     kind UTF8String, measurement OCTET STRING,
//     policy OCTET STRING,     -- SHA-256 of the policy in the register, which each renewal must meet
//     weaknesses UTF8String }  -- those that the policy has allowed and the evidence has, with commas

import { emptyBytes, hexDecode, hexEncode, utf8Decode } from '@myelin/base'
import { attestationOid, type Certificate, DerReader, der, derTags } from '@myelin/identity/x509'

/** The result of an attestation. */
export interface CertifiedAttestation {
  readonly kind: string
  /** In hexadecimal, as is `policy`. */
  readonly measurement: string
  readonly policy: string
  readonly weaknesses: readonly string[]
}

export function encodeAttestation(attestation: CertifiedAttestation): Uint8Array {
  const { kind, measurement, policy, weaknesses } = attestation
  const text = (value: string) => der.utf8String(value)
  const bytes = (hex: string) => der.octetString(hexDecode(hex) ?? emptyBytes)
  return der.sequence(text(kind), bytes(measurement), bytes(policy), text(weaknesses.join()))
}

/** Returns what a certificate records; undefined if it records nothing, or is malformed. */
export function attestationOf({ extensions }: Certificate): CertifiedAttestation | undefined {
  const reader = new DerReader(extensions.get(attestationOid)?.value ?? emptyBytes)
  const fields = reader.enter()
  const text = () => utf8Decode(fields.contents(derTags.utf8String)) ?? ''
  const hex = () => hexEncode(fields.octetString())
  const [kind, measurement, policy, weaknesses] = [text(), hex(), hex(), text()]
  fields.end()
  if (!reader.isComplete) return undefined
  return { kind, measurement, policy, weaknesses: weaknesses.split(',').filter(Boolean) }
}

/** Returns the result as the audit log has it. */
export function attestationText({ kind, measurement, weaknesses }: CertifiedAttestation): string {
  return [kind, measurement, ...weaknesses].join(' ')
}
