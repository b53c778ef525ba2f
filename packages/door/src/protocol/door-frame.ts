// The frames of the door (spec/sdk-protocol.md), big-endian:
//
//   length(u32, of what follows) · op(u8) · flags(u8) · peerBytes(u16) · id(u32) · number(u32) ·
//   typeBytes(u16) · optionsBytes(u16) · peer · type · options (JSON) · payload
//
// Pure.

import { err, ok, type Result, utf8Encode } from '@myelin/base'
import { Buffer } from '#platform'
import { doorChunkBytes, doorFrameBytesMax } from './limits.ts'

/** All numbers of the protocol, also those of operations that features declare. */
export const op = {
  hello: 1,
  answer: 2,
  fail: 3,
  close: 4,
  credit: 5,
  message: 6,
  request: 7,
  listen: 8,
  accept: 9,
  subscribe: 10,
  inbox: 11,
  hear: 12,
  publish: 13,
  stream: 14,
  data: 15,
  end: 16,
  call: 17,
  follow: 18,
  cancel: 19,
  part: 20,
  confirm: 21,
  state: 22,
  read: 23,
} as const

/** The `type` of a `state` frame. Only a program sends the last two. */
export type StreamState = 'reset' | 'stop' | 'lost' | 'answered' | 'sent' | 'expect' | 'handled'

/** On `call` and `follow`: parameters and results are MessagePack. */
export const packedFlag = 2

/** On `message` and `publish`, with the extension `exact`: the program may send `cancel`. */
export const cancellableFlag = 16

/** On `request`: the caller reads a streamed answer. */
export const streamedFlag = 4

/** From the agent: the payload is text, although it looks like JSON. */
export const textFlag = 8

/** Numbers that the agent chooses begin here, so that they never meet those of the program. */
export const agentNumberMin = 2 ** 31

export const headBytes = 20
const maxOfU32 = 2 ** 32 - 1

export interface DoorFrame {
  readonly op: number
  readonly flags: number
  readonly id: number
  readonly number: number
  readonly peer: string
  readonly type: string
  /** JSON text, or empty. */
  readonly options: string
  readonly payload: Buffer
  /** The length of the whole frame, which is what it costs of a window. */
  readonly bytes: number
}

/** What to write. Everything but `op` may be left out. */
export interface FrameParts {
  readonly op: number
  readonly flags?: number
  readonly id?: number
  readonly number?: number
  readonly peer?: string
  readonly type?: string
  readonly options?: string
  readonly payload?: Uint8Array
}

/** The length of a frame without its payload. */
export function frameHeadBytes({ peer = '', type = '', options = '' }: FrameParts): number {
  return headBytes + Buffer.byteLength(peer) + Buffer.byteLength(type) + Buffer.byteLength(options)
}

/** Writes everything but the payload at `at`, and returns the position after it. */
export function writeFrameHead(target: Buffer, at: number, parts: FrameParts): number {
  const { flags = 0, id = 0, number = 0, peer = '', type = '', options = '', payload } = parts
  const typeAt = at + headBytes + target.write(peer, at + headBytes)
  const optionsAt = typeAt + target.write(type, typeAt)
  const end = optionsAt + target.write(options, optionsAt)
  target.writeUInt32BE(end - at - 4 + (payload?.length ?? 0), at)
  target[at + 4] = parts.op
  target[at + 5] = flags
  target.writeUInt16BE(typeAt - at - headBytes, at + 6)
  target.writeUInt32BE(Math.min(id, maxOfU32), at + 8)
  target.writeUInt32BE(Math.min(number, maxOfU32), at + 12)
  target.writeUInt16BE(optionsAt - typeAt, at + 16)
  target.writeUInt16BE(end - optionsAt, at + 18)
  return end
}

export function encodeFrame(parts: FrameParts): Buffer {
  const { payload } = parts
  const target = Buffer.allocUnsafe(frameHeadBytes(parts) + (payload?.length ?? 0))
  const end = writeFrameHead(target, 0, parts)
  if (payload !== undefined) target.set(payload, end)
  return target
}

/** Reads one complete frame. The payload shares the memory of `bytes`. */
export function decodeFrame(bytes: Buffer): Result<DoorFrame, FrameFault> {
  if (bytes.length < headBytes) return err('frame_truncated')
  const typeAt = headBytes + bytes.readUInt16BE(6)
  const optionsAt = typeAt + bytes.readUInt16BE(16)
  const payloadAt = optionsAt + bytes.readUInt16BE(18)
  if (payloadAt > bytes.length) return err('frame_truncated')
  return ok({
    op: bytes[4] as number,
    flags: bytes[5] as number,
    id: bytes.readUInt32BE(8),
    number: bytes.readUInt32BE(12),
    peer: typeAt === headBytes ? '' : bytes.toString('utf8', headBytes, typeAt),
    type: optionsAt === typeAt ? '' : bytes.toString('utf8', typeAt, optionsAt),
    options: payloadAt === optionsAt ? '' : bytes.toString('utf8', optionsAt, payloadAt),
    payload: bytes.subarray(payloadAt),
    bytes: bytes.length,
  })
}

export type FrameFault = 'frame_truncated' | 'frame_too_long'

/** Puts the bytes that follow the last chunk at `offset`, without waiting, and returns their number. */
export type ReadWaiting = (target: Buffer, offset: number) => number

/** Finds frames in chunks. A frame that lies in one chunk is not copied, and any other at most once. */
export class FrameReader {
  readonly #readWaiting: ReadWaiting | undefined
  /** The beginning of a frame whose length is not known yet. */
  #rest: Buffer = Buffer.alloc(0)
  /** A frame of known length, as far as it has arrived. */
  #partial: Buffer | undefined
  #filled = 0

  constructor(readWaiting?: ReadWaiting) {
    this.#readWaiting = readWaiting
  }

  /** Returns the fault that ends the connection, or undefined. */
  push(chunk: Buffer, onFrame: (frame: DoorFrame) => void): FrameFault | undefined {
    const fault = this.#split(chunk, onFrame)
    const partial = this.#partial
    if (partial === undefined || this.#readWaiting === undefined) return fault
    if (Math.min(chunk.length, partial.length - this.#filled) < doorChunkBytes) return fault
    this.#filled += this.#readWaiting(partial, this.#filled)
    return this.#split(emptyBuffer, onFrame)
  }

  #split(chunk: Buffer, onFrame: (frame: DoorFrame) => void): FrameFault | undefined {
    let bytes = chunk
    if (this.#partial !== undefined) {
      const taken = bytes.copy(this.#partial, this.#filled)
      this.#filled += taken
      if (this.#filled < this.#partial.length) return undefined
      const whole = this.#partial
      this.#partial = undefined
      const fault = take(whole, onFrame)
      if (fault !== undefined) return fault
      bytes = bytes.subarray(taken)
    } else if (this.#rest.length > 0) {
      bytes = Buffer.concat([this.#rest, bytes])
      this.#rest = emptyBuffer
    }
    let at = 0
    while (bytes.length - at >= 4) {
      const length = bytes.readUInt32BE(at) + 4
      if (length > doorFrameBytesMax) return 'frame_too_long'
      if (bytes.length - at < length) {
        this.#partial = Buffer.allocUnsafeSlow(length)
        this.#filled = bytes.copy(this.#partial, 0, at)
        return undefined
      }
      const fault = take(bytes.subarray(at, at + length), onFrame)
      if (fault !== undefined) return fault
      at += length
    }
    this.#rest = bytes.subarray(at)
    return undefined
  }
}

const emptyBuffer = Buffer.alloc(0)

function take(bytes: Buffer, onFrame: (frame: DoorFrame) => void): FrameFault | undefined {
  const frame = decodeFrame(bytes)
  if (!frame.ok) return frame.fault
  onFrame(frame.value)
  return undefined
}

/** The payload of a frame that carries JSON. */
export function json(value: unknown): { readonly payload: Uint8Array } {
  return { payload: utf8Encode(JSON.stringify(value)) }
}
