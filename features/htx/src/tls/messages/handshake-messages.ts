// Handshake messages: a type, a length of three bytes and a body (RFC 8446 §4). Records cut them anywhere.

import { ByteWriter, concatBytes, emptyBytes, err, ok, type Result } from '@myelin/base'
import type { TlsFault } from '../faults.ts'
import { handshakeBytesMax } from '../limits.ts'

export interface HandshakeMessage {
  readonly type: number
  readonly body: Uint8Array
  /** With its header, for the transcript. */
  readonly whole: Uint8Array
}

const headerBytes = 4

export class MessageReader {
  #rest = emptyBytes
  /** What follows `#rest`. It is joined when a message is complete, and not for each record. */
  #later = new ByteWriter(0)

  /** Keys may only change between two messages (§5.1). */
  get isBetween(): boolean {
    return this.#rest.length + this.#later.view().length === 0
  }

  push(content: Uint8Array): void {
    this.#later.put(content)
  }

  next(): Result<HandshakeMessage | undefined, TlsFault> {
    if (!this.#has(headerBytes)) return ok(undefined)
    const [type = 0, high = 0, middle = 0, low = 0] = this.#rest
    const length = (high << 16) | (middle << 8) | low
    if (length > handshakeBytesMax) return err('message_too_long')
    const end = headerBytes + length
    if (!this.#has(end)) return ok(undefined)
    const bytes = this.#rest
    this.#rest = bytes.subarray(end)
    return ok({ type, body: bytes.subarray(headerBytes, end), whole: bytes.subarray(0, end) })
  }

  /** Whether so many bytes have arrived. Then they are in `#rest`. */
  #has(length: number): boolean {
    if (this.#rest.length >= length) return true
    const later = this.#later.view()
    if (this.#rest.length + later.length < length) return false
    this.#rest = concatBytes(this.#rest, later)
    this.#later = new ByteWriter(0)
    return true
  }
}

export function encodeMessage(type: number, body: Uint8Array): Uint8Array {
  const { length } = body
  return concatBytes(Uint8Array.of(type, length >> 16, (length >> 8) & 0xff, length & 0xff), body)
}
