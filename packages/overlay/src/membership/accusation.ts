// An accusation: a member has probed another and got no answer. It proves nothing. Each member
// waits whether the accused refutes it, and counts the accusers. The accuser signs it, so one
// member cannot act as many:
//
//   accused(32) · incarnation(u64) · accuser(32) · signature(64) over "myelin accusation 1" ‖ all before

import { ByteReader, ByteWriter, concatBytes, err, ok, type Result, utf8Encode } from '@myelin/base'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'

const domain = utf8Encode('myelin accusation 1')
const bodyBytes = 72
const signatureBytes = 64

/** A decoded accusation. */
export interface Accusation {
  readonly accused: AgentId
  /** The incarnation of the accused. A later one refutes the accusation. */
  readonly incarnation: number
  readonly accuser: AgentId
  readonly encoded: Uint8Array
}

export type AccusationFault = 'accusation_malformed' | 'accusation_signature'

export type AccusationBody = Omit<Accusation, 'encoded'>

export function accusationSigningBytes(body: AccusationBody): Uint8Array {
  return concatBytes(domain, encodeBody(body))
}

export function sealAccusation(body: AccusationBody, signature: Uint8Array): Accusation {
  return { ...body, encoded: concatBytes(encodeBody(body), signature) }
}

export function openAccusation(
  bytes: Uint8Array,
  verify: (publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean,
): Result<Accusation, AccusationFault> {
  if (bytes.length !== bodyBytes + signatureBytes) return err('accusation_malformed')
  const encoded = new Uint8Array(bytes)
  const reader = new ByteReader(encoded)
  const accused = reader.take(32)
  const incarnation = reader.u53()
  const accuser = reader.take(32)
  if (!reader.isValid) return err('accusation_malformed')
  const signed = concatBytes(domain, encoded.subarray(0, bodyBytes))
  if (!verify(accuser, signed, encoded.subarray(bodyBytes))) return err('accusation_signature')
  return ok({ accused: agentIdOf(accused), incarnation, accuser: agentIdOf(accuser), encoded })
}

function encodeBody({ accused, incarnation, accuser }: AccusationBody): Uint8Array {
  const writer = new ByteWriter(bodyBytes)
  return writer.put(publicKeyOf(accused)).u53(incarnation).put(publicKeyOf(accuser)).finish()
}
