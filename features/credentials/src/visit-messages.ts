// The two requests with which a visit begins, in a session of its own (spec/session-protocol.md):
//
//   visit-terms   empty; the answer is day(u32) · accepted capabilities(1) · SHA-256 of header and key(32)
//   visit-proof   shown capabilities(1) · proof; the answer is empty
//
// The verifier names its terms first, so it cannot try the keys of several members on one proof.

import { ByteReader, ByteWriter, concatBytes, emptyBytes } from '@myelin/base'
import { type CredentialTerms, headerOf } from '@myelin/bbs'
import { sha256 } from '@myelin/crypto'
import type { CapabilityMask } from '@myelin/identity'
import type { Session } from '@myelin/session'

export const termsType = 'visit-terms'
export const proofType = 'visit-proof'

const offerBytes = 37

export interface Offer {
  readonly day: number
  readonly accepted: CapabilityMask
  readonly digest: Uint8Array
}

export function digestOf(terms: CredentialTerms): Uint8Array {
  return sha256(concatBytes(headerOf(terms), terms.publicKey))
}

export function encodeOffer({ day, accepted, digest }: Offer): Uint8Array {
  return concatBytes(new ByteWriter(5).u32(day).u8(accepted).finish(), digest)
}

export function decodeOffer(bytes: Uint8Array): Offer | undefined {
  if (bytes.length !== offerBytes) return undefined
  const reader = new ByteReader(bytes)
  return { day: reader.u32(), accepted: reader.u8(), digest: bytes.slice(5) }
}

export function bindingOf(session: Session): Uint8Array {
  return session.exportSecret('myelin credential', emptyBytes)
}
