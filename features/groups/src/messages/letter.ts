// The plaintext of a message in a group:
//
//   u8 version 1 · id (16) · u64 sent, ms · bytes16 type · payload

import {
  ByteReader,
  ByteWriter,
  err,
  hexDecode,
  hexEncode,
  ok,
  type Result,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { messageBytesMax, messageTypeBytesMax, timeMsMax } from '../limits.ts'

export interface Letter {
  /**
   * 16 random bytes in hexadecimal. The id stays the same if the message has to be encrypted again
   * for another epoch.
   */
  readonly id: string
  /** Unix time in ms, by the sender's clock. */
  readonly sentMs: number
  readonly type: string
  readonly payload: Uint8Array
}

const version = 1

export function encodeLetter({ id, sentMs, type, payload }: Letter): Uint8Array {
  const writer = new ByteWriter(64 + payload.length).u8(version).put(hexDecode(id) as Uint8Array)
  return writer.u53(sentMs).bytes16(utf8Encode(type)).put(payload).finish()
}

/** Reads the time of an encoded letter without copying its payload. */
export function sentMsOf(bytes: Uint8Array): number {
  return new ByteReader(bytes.subarray(1 + 16)).u53()
}

export function decodeLetter(bytes: Uint8Array): Result<Letter, 'group_letter_malformed'> {
  const reader = new ByteReader(bytes)
  const number = reader.u8()
  const id = hexEncode(reader.take(16))
  const sentMs = reader.u53()
  const type = utf8Decode(reader.bytes16(messageTypeBytesMax))
  const payload = reader.rest().slice()
  const isSound =
    reader.isValid &&
    number === version &&
    !!type &&
    sentMs <= timeMsMax &&
    payload.length <= messageBytesMax
  return isSound ? ok({ id, sentMs, type, payload }) : err('group_letter_malformed')
}
