// Encodes and decodes the payload of the handshake: `NoiseHandshakePayload` of the libp2p Noise
// specification, in Protocol Buffers.
//
//   identity_key = 1 · identity_sig = 2 · extensions = 4 { webtransport_certhashes = 1 · stream_muxers = 2 }

import { ByteWriter, err, ok, type Result, utf8Decode, utf8Encode } from '@myelin/base'

export interface NoisePayload {
  /** The public key, in the format of libp2p. */
  readonly identityKey: Uint8Array
  readonly identitySignature: Uint8Array
  readonly streamMuxers: readonly string[]
}

export type NoisePayloadFault = 'payload_malformed' | 'payload_incomplete'

type Fields = ReadonlyMap<number, readonly Uint8Array[]>

/** The wire type of fields with a length: bytes, text and messages. */
const lengthDelimited = 2

export function encodeNoisePayload(payload: NoisePayload): Uint8Array {
  const extensions = new ByteWriter()
  for (const name of payload.streamMuxers) writeField(extensions, 2, utf8Encode(name))
  const writer = new ByteWriter()
  writeField(writer, 1, payload.identityKey)
  writeField(writer, 2, payload.identitySignature)
  writeField(writer, 4, extensions.finish())
  return writer.finish()
}

export function decodeNoisePayload(bytes: Uint8Array): Result<NoisePayload, NoisePayloadFault> {
  const fields = readFields(bytes)
  const extensions = readFields(fields?.get(4)?.at(-1) ?? new Uint8Array(0))
  if (fields === undefined || extensions === undefined) return err('payload_malformed')
  const identityKey = fields.get(1)?.at(-1)
  const identitySignature = fields.get(2)?.at(-1)
  if (identityKey === undefined || identitySignature === undefined) return err('payload_incomplete')
  const names = extensions.get(2) ?? []
  const streamMuxers = names.map(utf8Decode).filter((name) => name !== undefined)
  return ok({ identityKey, identitySignature, streamMuxers })
}

function writeField(writer: ByteWriter, number: number, value: Uint8Array): void {
  writer.u8((number << 3) | lengthDelimited)
  let length = value.length
  for (; length > 0x7f; length >>>= 7) writer.u8((length & 0x7f) | 0x80)
  writer.u8(length).put(value)
}

/**
 * Returns the fields with a length by their number, and skips all others; undefined if the bytes
 * are not a message.
 */
function readFields(bytes: Uint8Array): Fields | undefined {
  const fields = new Map<number, Uint8Array[]>()
  let offset = 0
  const varint = (): number => {
    let value = 0
    for (let shift = 0; shift < 35; shift += 7) {
      const byte = bytes[offset]
      if (byte === undefined) return Number.NaN
      offset += 1
      value += (byte & 0x7f) * 2 ** shift
      if (byte < 0x80) return value
    }
    return Number.NaN
  }
  while (offset < bytes.length) {
    const tag = varint()
    const length = [varint, () => 8, varint, undefined, undefined, () => 4][tag & 7]?.()
    if (length === undefined || Number.isNaN(tag + length)) return undefined
    if ((tag & 7) === 0) continue
    if (offset + length > bytes.length) return undefined
    const value = bytes.subarray(offset, offset + length)
    offset += length
    const number = Math.floor(tag / 8)
    if ((tag & 7) === lengthDelimited) fields.set(number, [...(fields.get(number) ?? []), value])
  }
  return fields
}
