// How evidence travels in /enrol and /renew. All bytes are base64url.
//
//   1. A request without evidence is refused: { "fault": "evidence_required", "challenge": { "kind",
//      "registers", "nonce" } }. For a TPM it has no nonce yet.
//   2. A TPM repeats the request with "attestation": { "endorsementKey", "attestationKey",
//      "certificates" }. The challenge then has a "credential", in which the nonce is encrypted.
//   3. The agent repeats it with "attestation": { "report", "certificates", "collateral" }.

import type { EvidenceKind } from '@myelin/attestation'
import { ByteWriter, base64urlDecode, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'

/** What the authority answers to a request that lacks evidence. */
export interface EvidenceChallenge {
  readonly kind: EvidenceKind
  readonly registers: readonly number[]
  readonly nonce?: string
  readonly credential?: string
}

/**
 * Returns what the evidence has to contain, so that it counts for no other request. `agent` is the
 * id of the agent that the certificate names.
 */
export function reportDataOf(nonce: Uint8Array, publicKey: Uint8Array, agent = ''): Uint8Array {
  const writer = new ByteWriter(256).put(utf8Encode('myelin attested enrolment 1\0'))
  return sha256(writer.bytes16(nonce).bytes16(publicKey).bytes16(utf8Encode(agent)).view())
}

export function bytesOf(field: unknown): Uint8Array | undefined {
  return typeof field === 'string' ? base64urlDecode(field) : undefined
}
