// Messages that are longer than a packet travel in parts: message id(16) · number(u16) · count(u16) · data.

import {
  ByteReader,
  ByteWriter,
  concatBytes,
  hexEncode,
  type Random,
  RecentMap,
} from '@myelin/base'
import { mixMessagesMax, mixPartsMax } from './limits.ts'
import { mixDataBytes } from './packet.ts'

const headBytes = 20

export const mixMessageIdBytes = 16

export interface MixMessage {
  /** Random, and new each time that the message is sent. */
  readonly id: Uint8Array
  readonly message: Uint8Array
}

/** The packets that a message needs, if `dataBytes` fit in each. */
export function partsFor(messageBytes: number, dataBytes: number): number {
  return Math.max(1, Math.ceil(messageBytes / (dataBytes - headBytes)))
}

/** The size of the longest message, if `dataBytes` fit in each packet. */
export function messageBytesMax(dataBytes: number): number {
  return mixPartsMax * (dataBytes - headBytes)
}

/** `dataBytes` is what fits in a packet. Returns undefined if the message is too long. */
export function splitMessage(
  message: Uint8Array,
  random: Random,
  dataBytes: number = mixDataBytes,
): { readonly id: Uint8Array; readonly parts: readonly Uint8Array[] } | undefined {
  const partBytes = dataBytes - headBytes
  const count = partsFor(message.length, dataBytes)
  if (count > mixPartsMax) return undefined
  const id = random.fill(new Uint8Array(mixMessageIdBytes))
  const parts = Array.from({ length: count }, (_, i) => {
    const data = message.subarray(i * partBytes, (i + 1) * partBytes)
    return new ByteWriter(headBytes + data.length).put(id).u16(i).u16(count).put(data).finish()
  })
  return { id, parts }
}

/** Puts messages together whose parts arrive in any order. */
export class MessageParts {
  readonly #messages = new RecentMap<string, (Uint8Array | undefined)[]>(mixMessagesMax)

  /** Returns the message with its last part. */
  take(part: Uint8Array): MixMessage | undefined {
    const reader = new ByteReader(part)
    const id = reader.take(mixMessageIdBytes)
    const key = hexEncode(id)
    const [number, count] = [reader.u16(), reader.u16()]
    const data = reader.rest()
    if (!reader.isValid || number >= count || count > mixPartsMax) return undefined
    const parts = this.#messages.take(key, () => new Array(count).fill(undefined))
    if (parts.length !== count) return undefined
    parts[number] = data.slice()
    if (parts.includes(undefined)) return undefined
    this.#messages.delete(key)
    return { id, message: concatBytes(...(parts as Uint8Array[])) }
  }
}
