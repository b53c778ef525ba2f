// The payload of a mix packet without its layers: zeros(16) · length(u16) · data · zeros.

import { ByteReader, ByteWriter } from '@myelin/base'
import { equalConstantTime } from '@myelin/crypto'
import { type MixFormat, mixProofBytes } from './format.ts'

export function encodePayload(data: Uint8Array, { payloadBytes }: MixFormat): Uint8Array {
  const payload = new Uint8Array(payloadBytes)
  payload.set(new ByteWriter(2).u16(data.length).put(data).finish(), mixProofBytes)
  return payload
}

/** Returns undefined if the payload was changed. */
export function decodePayload(payload: Uint8Array): Uint8Array | undefined {
  const content = new ByteReader(payload)
  const isWhole = equalConstantTime(content.take(mixProofBytes), new Uint8Array(mixProofBytes))
  const data = content.bytes16()
  return isWhole && content.isValid ? data : undefined
}
