// What comes before the ciphertext of a frame. The text of HTX 1.1 (§5.4) has one layout, and the programs
// that claim to follow it have three others:
//
// spec       length(u24) · type · [stream(QUIC varint)]    the length is that of the content
// nirbarin   length(u24) · type · [stream(LEB128)]         the same
// blank902   length(u24) · type · [stream(LEB128)]         the length counts the tag too
// aivillage  length(u24) · stream(LEB128) · type           the length counts all that follows it

import { err, ok, type Result } from '@myelin/base'
import { readVarint, varintLengthAt, writeVarint } from '@myelin/wire'

export const frameTypes = { stream: 0, ping: 1, close: 2, keyUpdate: 3, windowUpdate: 4 } as const
export type HtxFrameType = (typeof frameTypes)[keyof typeof frameTypes]
export type FrameFault = 'frame_too_long' | 'frame_too_short' | 'frame_type' | 'frame_stream'

export interface FrameHead {
  readonly type: HtxFrameType
  /** 0 for frames about the connection. */
  readonly stream: number
  /** Without the tag. */
  readonly contentBytes: number
}

export interface ReadHead extends FrameHead {
  readonly headBytes: number
}

export interface FrameLayout {
  /** Returns undefined if the content is too long for a frame. */
  encode(head: FrameHead): Uint8Array | undefined
  /** Returns undefined until the head is complete. */
  decode(bytes: Uint8Array): Result<ReadHead, FrameFault> | undefined
}

export type FrameLayoutName = 'spec' | 'nirbarin' | 'blank902' | 'aivillage'

export const tagBytes = 16
export const lengthBytes = 3
export const headBytesMax = 12

interface IdCodec {
  /** Returns where the number ends. */
  write(target: Uint8Array, at: number, id: number): number
  /** Returns undefined until the number is complete. It is negative if it is not allowed. */
  read(bytes: Uint8Array, at: number): { readonly id: number; readonly end: number } | undefined
}

const quicIds: IdCodec = {
  write: writeVarint,
  read: (bytes, at) => {
    const end = at + varintLengthAt(bytes, at)
    return end === at || end > bytes.length ? undefined : { id: readVarint(bytes, at), end }
  },
}

const leb128BytesMax = 4
const leb128Ids: IdCodec = {
  write: (target, from, id) => {
    let [at, left] = [from, id]
    for (; left > 0x7f; left >>>= 7) target[at++] = left | 0x80
    target[at] = left
    return at + 1
  },
  read: (bytes, at) => {
    let id = 0
    for (let i = 0; i < leb128BytesMax; i += 1) {
      const byte = bytes[at + i]
      if (byte === undefined) return undefined
      id |= (byte & 0x7f) << (7 * i)
      if (byte < 0x80) return { id, end: at + i + 1 }
    }
    return { id: -1, end: at }
  },
}

/** Our types by their numbers there. It has no frame that closes, so its control frame stands for that. */
const villageTypes: readonly (HtxFrameType | undefined)[] = [
  ...[frameTypes.stream, frameTypes.windowUpdate, frameTypes.keyUpdate, frameTypes.ping],
  // Priority, padding and ticket: like a ping, they need no action.
  ...[frameTypes.ping, frameTypes.ping, frameTypes.ping],
  frameTypes.close,
]

const streamFirst: FrameLayout = {
  encode: ({ type, stream, contentBytes }) => {
    const head = new Uint8Array(headBytesMax)
    const end = leb128Ids.write(head, lengthBytes, stream) + 1
    head[end - 1] = villageTypes.indexOf(type)
    return withLength(head.subarray(0, end), end - lengthBytes + contentBytes + tagBytes)
  },
  decode: (bytes) => {
    const found = leb128Ids.read(bytes, lengthBytes)
    if (found === undefined || found.end >= bytes.length) return undefined
    if (found.id < 0) return err('frame_stream')
    const type = villageTypes[bytes[found.end] as number]
    if (type === undefined) return err('frame_type')
    const headBytes = found.end + 1
    const contentBytes = lengthOf(bytes) + lengthBytes - headBytes - tagBytes
    if (contentBytes < 0) return err('frame_too_short')
    return ok({ type, stream: found.id, contentBytes, headBytes })
  },
}

export const frameLayouts: Readonly<Record<FrameLayoutName, FrameLayout>> = {
  spec: typeFirst(quicIds, 0),
  nirbarin: typeFirst(leb128Ids, 0),
  blank902: typeFirst(leb128Ids, tagBytes),
  aivillage: streamFirst,
}

/** `counted` are the bytes that the length counts besides the content. */
function typeFirst(ids: IdCodec, counted: number): FrameLayout {
  const idAt = lengthBytes + 1
  return {
    encode: ({ type, stream, contentBytes }) => {
      const head = new Uint8Array(headBytesMax)
      head[lengthBytes] = type
      const end = hasStream(type) ? ids.write(head, idAt, stream) : idAt
      return withLength(head.slice(0, end), contentBytes + counted)
    },
    decode: (bytes) => {
      if (bytes.length < idAt) return undefined
      const type = bytes[lengthBytes] as HtxFrameType
      if (type > frameTypes.windowUpdate) return err('frame_type')
      const contentBytes = lengthOf(bytes) - counted
      if (contentBytes < 0) return err('frame_too_short')
      const found = hasStream(type) ? ids.read(bytes, idAt) : { id: 0, end: idAt }
      if (found === undefined) return undefined
      if (found.id < 0) return err('frame_stream')
      return ok({ type, stream: found.id, contentBytes, headBytes: found.end })
    },
  }
}

function hasStream(type: HtxFrameType): boolean {
  return type === frameTypes.stream || type === frameTypes.windowUpdate
}

function lengthOf(bytes: Uint8Array): number {
  return ((bytes[0] as number) << 16) | ((bytes[1] as number) << 8) | (bytes[2] as number)
}

function withLength(head: Uint8Array, length: number): Uint8Array | undefined {
  if (length >= 2 ** (8 * lengthBytes)) return undefined
  head[0] = length >> 16
  head[1] = length >> 8
  head[2] = length
  return head
}
