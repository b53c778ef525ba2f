// Frames of HTTP/2 (RFC 9113 §4.1): length(u24) · type · flags · stream(u32) · payload.

import { concatBytes, emptyBytes } from '@myelin/base'

export const http2Types = {
  data: 0,
  headers: 1,
  priority: 2,
  reset: 3,
  settings: 4,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
} as const
export const http2Flags = { end: 1, ack: 1, endHeaders: 4, padded: 8, priority: 0x20 } as const
/** Unless the other side allows more. */
export const http2PayloadBytes = 16_384
const headBytes = 9

export interface Http2Head {
  readonly type: number
  readonly flags: number
  readonly stream: number
}

export function http2Head({ type, flags, stream }: Http2Head, length: number): Uint8Array {
  // A writer would allocate a buffer of its own for each frame.
  const id = [stream >>> 24, stream >>> 16, stream >>> 8, stream]
  return Uint8Array.of(length >>> 16, length >>> 8, length, type, flags, ...id)
}

export function http2Frame(head: Http2Head, payload: Uint8Array = emptyBytes): Uint8Array {
  return concatBytes(http2Head(head, payload.length), payload)
}

export class Http2Reader {
  readonly #take: (head: Http2Head, payload: Uint8Array) => void
  #begun: Uint8Array = emptyBytes
  #head: Http2Head | undefined
  #missing = headBytes

  /** A frame with data may come as several, so that it is not copied. Others come whole. */
  constructor(take: (head: Http2Head, payload: Uint8Array) => void) {
    this.#take = take
  }

  /** Returns false for a frame that is too long. */
  push(chunk: Uint8Array): boolean {
    for (let at = 0; at < chunk.length || this.#missing === 0; ) {
      const piece = chunk.subarray(at, at + this.#missing)
      const head = this.#head
      at += piece.length
      this.#missing -= piece.length
      const bytes = this.#begun.length === 0 ? piece : concatBytes(this.#begun, piece)
      this.#begun = emptyBytes
      if (this.#missing > 0) this.#takePart(bytes)
      else if (head === undefined) this.#begin(bytes)
      else {
        this.#head = undefined
        this.#missing = headBytes
        this.#take(head, bytes)
      }
      if (this.#missing > http2PayloadBytes) return false
    }
    return true
  }

  #takePart(bytes: Uint8Array): void {
    const head = this.#head
    const isData = head?.type === http2Types.data && (head.flags & http2Flags.padded) === 0
    if (isData) this.#take({ ...head, flags: 0 }, bytes)
    else this.#begun = bytes
  }

  #begin(bytes: Uint8Array): void {
    const view = new DataView(bytes.buffer, bytes.byteOffset)
    const stream = view.getUint32(5) & 0x7fff_ffff
    this.#head = { type: view.getUint8(3), flags: view.getUint8(4), stream }
    this.#missing = view.getUint32(0) >>> 8
  }
}
