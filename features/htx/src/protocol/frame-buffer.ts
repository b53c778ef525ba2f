// Takes frames of HTX out of the bytes of a connection: head · ciphertext · tag(16).
//
// After a fault nothing is read any more, because the place of the next frame is unknown.

import { concatBytes, err, ok, type Result } from '@myelin/base'
import { htxFrameBytesMax, htxPiecesMax } from '../limits.ts'
import {
  type FrameFault,
  type FrameLayout,
  frameLayouts,
  type HtxFrameType,
  headBytesMax,
  lengthBytes,
  type ReadHead,
  tagBytes,
} from './frame-layouts.ts'

export interface SealedFrame {
  readonly type: HtxFrameType
  /** 0 for frames about the connection. */
  readonly stream: number
  /** Ciphertext and tag. */
  readonly sealed: Uint8Array
  /** Type and stream as they were sent. */
  readonly associated: Uint8Array
}

export interface FrameBufferOptions {
  /** Frames with more content are refused before they have arrived. */
  readonly bytesMax?: number | undefined
  /** That of the text by default. */
  readonly layout?: FrameLayout | undefined
  /** Memory in which the pieces of a frame are joined. With it, a frame is valid until the next one. */
  readonly scratch?: Uint8Array | undefined
}

export class FrameBuffer {
  readonly #options: FrameBufferOptions
  #pieces: Uint8Array[] = []
  #length = 0
  /** The first pieces, which were joined from smaller ones. */
  #joined = 0
  #head: ReadHead | undefined
  #isFailed = false

  constructor(options: FrameBufferOptions = {}) {
    this.#options = options
  }

  /** The chunk belongs to the buffer from then on. */
  push(chunk: Uint8Array): void {
    if (this.#isFailed || chunk.length === 0) return
    this.#length += chunk.length
    if (this.#pieces.push(chunk) - this.#joined <= htxPiecesMax) return
    // A piece of one byte can keep a large buffer alive.
    this.#joined = this.#pieces.push(concatBytes(...this.#pieces.splice(this.#joined)))
  }

  /** Returns undefined until a frame is complete. */
  next(): Result<SealedFrame, FrameFault> | undefined {
    if (this.#head === undefined) {
      if (this.#length === 0) return undefined
      const { layout = frameLayouts.spec, bytesMax = htxFrameBytesMax } = this.#options
      const head = layout.decode(this.#peek(Math.min(this.#length, headBytesMax)))
      if (head === undefined) return undefined
      if (!head.ok) return this.#fail(head.fault)
      if (head.value.contentBytes > bytesMax) return this.#fail('frame_too_long')
      this.#head = head.value
    }
    const { type, stream, headBytes, contentBytes } = this.#head
    const length = headBytes + contentBytes + tagBytes
    if (this.#length < length) return undefined
    const frame = this.#peek(length)
    this.#drop(length)
    this.#head = undefined
    const associated = frame.subarray(lengthBytes, headBytes)
    return ok({ type, stream, sealed: frame.subarray(headBytes), associated })
  }

  #peek(length: number): Uint8Array {
    const first = this.#pieces[0] as Uint8Array
    if (first.length >= length) return first.subarray(0, length)
    const { scratch } = this.#options
    const isRoom = scratch !== undefined && scratch.length >= length
    const bytes = isRoom ? scratch.subarray(0, length) : new Uint8Array(length)
    for (let i = 0, at = 0; at < length; i += 1) {
      const piece = (this.#pieces[i] as Uint8Array).subarray(0, length - at)
      bytes.set(piece, at)
      at += piece.length
    }
    return bytes
  }

  #drop(length: number): void {
    this.#length -= length
    let [whole, left] = [0, length]
    for (const piece of this.#pieces) {
      if (piece.length > left) break
      left -= piece.length
      whole += 1
    }
    this.#pieces = this.#pieces.slice(whole)
    this.#joined = Math.max(0, this.#joined - whole)
    if (left > 0) this.#pieces[0] = (this.#pieces[0] as Uint8Array).subarray(left)
  }

  #fail(fault: FrameFault): Result<never, FrameFault> {
    this.#isFailed = true
    this.#pieces = []
    this.#length = 0
    return err(fault)
  }
}
