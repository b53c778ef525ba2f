// Frames of HTX 1.1 (§5.4):
//
// length(u24) · type(1) · [stream id(varint)] · ciphertext · tag(16)
//
// The length is that of the ciphertext without tag. Only frames of streams and their windows name a
// stream. Type and stream id are authenticated with the ciphertext.

import { err, ok, type Result } from '@myelin/base'
import { readVarint, varintLengthAt, writeVarint } from '@myelin/wire'
import { htxFrameBytesMax } from '../limits.ts'

export const frameTypes = { stream: 0, ping: 1, close: 2, keyUpdate: 3, windowUpdate: 4 } as const
export type HtxFrameType = (typeof frameTypes)[keyof typeof frameTypes]

const tagBytes = 16
const headBytes = 4

export interface SealedFrame {
  readonly type: HtxFrameType
  /** 0 for frames about the connection. */
  readonly stream: number
  /** Ciphertext and tag. */
  readonly sealed: Uint8Array
  /** What is authenticated with it. */
  readonly associated: Uint8Array
}

export type FrameFault = 'frame_too_long' | 'frame_type' | 'frame_stream'

export function hasStream(type: HtxFrameType): boolean {
  return type === frameTypes.stream || type === frameTypes.windowUpdate
}

export function associatedOf(type: HtxFrameType, stream: number): Uint8Array {
  const bytes = new Uint8Array(9)
  bytes[0] = type
  return bytes.subarray(0, hasStream(type) ? writeVarint(bytes, 1, stream) : 1)
}

/** Returns undefined if the content is too long for a frame. */
export function encodeFrame(sealed: Uint8Array, associated: Uint8Array): Uint8Array | undefined {
  const length = sealed.length - tagBytes
  if (length > htxFrameBytesMax) return undefined
  const frame = new Uint8Array(3 + associated.length + sealed.length)
  frame.set([length >> 16, length >> 8, length])
  frame.set(associated, 3)
  frame.set(sealed, 3 + associated.length)
  return frame
}

const noRoom = new Uint8Array(0)

/** Takes frames out of the bytes of a connection. */
export class FrameBuffer {
  readonly #bytesMax: number
  #bytes: Uint8Array = noRoom
  /** The memory behind it, if it is our own. */
  #room: Uint8Array = noRoom
  #isFailed = false

  /** Frames that are longer are refused before they have arrived. */
  constructor(bytesMax: number = htxFrameBytesMax) {
    this.#bytesMax = bytesMax
  }

  push(chunk: Uint8Array): void {
    if (this.#isFailed) return
    const rest = this.#bytes
    if (rest.length === 0) {
      this.#bytes = chunk
      this.#room = noRoom
      return
    }
    const length = rest.length + chunk.length
    const from = rest.byteOffset - this.#room.byteOffset
    const isOwn = rest.buffer === this.#room.buffer && from + length <= this.#room.length
    if (!isOwn) {
      // Twice as much as needed, so that a long frame in small pieces is not copied for each of them.
      this.#room = new Uint8Array(length * 2)
      this.#room.set(rest)
    }
    const start = isOwn ? from : 0
    this.#room.set(chunk, start + rest.length)
    this.#bytes = this.#room.subarray(start, start + length)
  }

  /** Returns undefined until a frame is complete. After a fault, nothing can be read any more. */
  next(): Result<SealedFrame, FrameFault> | undefined {
    const bytes = this.#bytes
    if (bytes.length < headBytes) return undefined
    const [a = 0, b = 0, c = 0, type = 0] = bytes
    const length = a * 65_536 + b * 256 + c
    if (length > this.#bytesMax) return this.#fail('frame_too_long')
    if (type > frameTypes.windowUpdate) return this.#fail('frame_type')
    const known = type as HtxFrameType
    const idBytes = hasStream(known) ? varintLengthAt(bytes, headBytes) : 0
    if (hasStream(known) && idBytes === 0) return undefined
    const end = headBytes + idBytes + length + tagBytes
    if (bytes.length < end) return undefined
    const stream = idBytes === 0 ? 0 : readVarint(bytes, headBytes)
    if (stream < 0) return this.#fail('frame_stream')
    this.#bytes = bytes.subarray(end)
    const sealed = bytes.subarray(headBytes + idBytes, end)
    return ok({ type: known, stream, sealed, associated: bytes.subarray(3, headBytes + idBytes) })
  }

  #fail(fault: FrameFault): Result<never, FrameFault> {
    this.#isFailed = true
    this.#bytes = noRoom
    this.#room = noRoom
    return err(fault)
  }
}
