// Plain messages that follow each other in one record with the same type and timestamp. A handler that
// finishes each at once reads them here, so that they need no `IncomingMessage` and are counted
// together. What it leaves, and any frame that breaks a rule, is read in the usual way.

import { messageCreditBytes, messageHeaderBytes } from '@myelin/wire'
import { IncomingMessage, type MessageOwner } from './incoming.ts'
import type { Receiver } from './receiver.ts'
import type { Lease, Retention } from './retention.ts'

interface RunParts {
  readonly owner: MessageOwner
  readonly epochMs: number
  readonly lifecycle: { readonly isOpen: boolean }
  readonly receiver: Pick<Receiver, 'creditBytes' | 'messageBytesMax'>
  readonly retention: Pick<Retention, 'take'>
}

export class MessageRun {
  /** The messages that were taken, the credit that they cost, and the part of it that is still held. */
  count = 0
  costBytes = 0
  heldBytes = 0
  /** Where the next frame begins in the record. */
  at: number
  /** The first message, to look at. It is not taken by that, and need not be released. */
  readonly sample: IncomingMessage
  readonly #parts: RunParts
  readonly #type: string
  readonly #record: Uint8Array
  readonly #view: DataView
  /** The first four bytes of each frame: kind, flags and type. */
  readonly #start: number
  readonly #timestamp: number
  readonly #creditBytes: number
  readonly #bytesMax: number
  #last: number

  /** The whole frame of a plain message begins at `at`. */
  constructor(parts: RunParts, type: string, record: Uint8Array, at: number) {
    this.at = at
    this.#parts = parts
    this.#type = type
    this.#record = record
    this.#view = new DataView(record.buffer, record.byteOffset, record.length)
    this.#start = this.#view.getInt32(at)
    this.#timestamp = this.#view.getInt32(at + 8)
    this.#creditBytes = parts.receiver.creditBytes
    this.#bytesMax = parts.receiver.messageBytesMax
    this.#last = at
    this.sample = this.#lastMessage(0, undefined)
  }

  /** The payload bytes of the next message behind `head`, or -1 if there is none that begins with it. */
  nextBytes(head: Uint8Array): number {
    const { at } = this
    const record = this.#record
    const view = this.#view
    const body = at + messageHeaderBytes
    if (body > record.length || !this.#parts.lifecycle.isOpen) return -1
    if (view.getInt32(at) !== this.#start || view.getInt32(at + 8) !== this.#timestamp) return -1
    const bytes = view.getUint32(at + 12)
    if (bytes < head.length || bytes > this.#bytesMax || body + bytes > record.length) return -1
    if (this.costBytes + messageCreditBytes + bytes > this.#creditBytes) return -1
    for (let i = 0; i < head.length; i += 1) if (record[body + i] !== head[i]) return -1
    return bytes - head.length
  }

  /** Takes the message for which `nextBytes` has returned `bytes`, and returns those. */
  take(headBytes: number, bytes: number): Uint8Array {
    const start = this.at + messageHeaderBytes + headBytes
    this.#last = this.at
    this.at = start + bytes
    this.count += 1
    this.costBytes += messageCreditBytes + headBytes + bytes
    return this.#record.subarray(start, this.at)
  }

  /** The message that was taken last, which now keeps its credit until it is released. */
  hold(): IncomingMessage {
    const costBytes = messageCreditBytes + this.at - this.#last - messageHeaderBytes
    this.heldBytes += costBytes
    return this.#lastMessage(costBytes, this.#parts.retention.take())
  }

  #lastMessage(costBytes: number, lease: Lease | undefined): IncomingMessage {
    const { owner, epochMs } = this.#parts
    const id = this.#view.getUint32(this.#last + 4)
    const sentMs = epochMs + (this.#timestamp >>> 0)
    const body = this.#last + messageHeaderBytes
    const payload = this.#record.subarray(body, body + this.#view.getUint32(body - 4))
    return new IncomingMessage(
      owner,
      'message',
      this.#type,
      id,
      'normal',
      sentMs,
      payload,
      costBytes,
      lease,
    )
  }
}
