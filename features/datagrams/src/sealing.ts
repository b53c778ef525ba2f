// The sending direction: messages of one turn of the event loop share a datagram, and the key is
// replaced in time.

import type { Clock } from '@myelin/base'
import { FabricError } from '@myelin/connections'
import { DatagramBatch, type DatagramSealer } from '@myelin/session'
import { varintLength } from '@myelin/wire'
import { datagramBytesPerKeyMax } from './limits.ts'

export interface OutboxParts {
  readonly clock: Clock
  /** Bytes that the messages of one datagram may take, including their lengths. */
  readonly bytesMax: number
  /** Sends a finished batch. Returns false if it was dropped locally. */
  flush(messages: Uint8Array): boolean
}

/** Collects messages until the turn ends or a datagram is full. */
export class TurnBatch {
  readonly payloadBytesMax: number
  readonly #parts: OutboxParts
  readonly #batch: DatagramBatch
  #isDue = false
  #isClosed = false
  readonly #flushDue = () => {
    this.#isDue = false
    this.flush()
  }

  constructor(parts: OutboxParts) {
    this.#parts = parts
    this.#batch = new DatagramBatch(parts.bytesMax)
    this.payloadBytesMax = parts.bytesMax - varintLength(parts.bytesMax)
  }

  /** Returns false if the message was lost because the system takes no more. */
  add(message: Uint8Array): boolean {
    if (message.length > this.payloadBytesMax) {
      const text = `the payload has ${message.length} bytes, but a datagram holds at most ${this.payloadBytesMax}; send it as a message or a stream`
      throw new FabricError('FABRIC_DATAGRAM_TOO_LARGE', text, { kind: 'usage' })
    }
    if (!this.#batch.add(message)) {
      if (!this.flush()) return false
      this.#batch.add(message)
    }
    if (!this.#isDue) {
      this.#isDue = true
      this.#parts.clock.defer(this.#flushDue)
    }
    return true
  }

  flush(): boolean {
    if (this.#isClosed || this.#batch.byteLength === 0) return true
    return this.#parts.flush(this.#batch.take())
  }

  close(): void {
    this.#isClosed = true
  }
}

/**
 * Encrypts, and updates the key before too many bytes were encrypted with it. The sealer itself
 * counts datagrams.
 */
export class MeteredSealer {
  readonly sealer: DatagramSealer
  readonly #bytesPerKey: number
  #bytes = 0
  #epoch = 0

  constructor(sealer: DatagramSealer, bytesPerKey = datagramBytesPerKeyMax) {
    this.sealer = sealer
    this.#bytesPerKey = bytesPerKey
  }

  seal(plaintext: Uint8Array): Uint8Array {
    if (this.#bytes + plaintext.length > this.#bytesPerKey && this.#bytes > 0) this.sealer.update()
    const sealed = this.sealer.seal(plaintext)
    if (this.sealer.epoch !== this.#epoch) {
      this.#epoch = this.sealer.epoch
      this.#bytes = 0
    }
    this.#bytes += plaintext.length
    return sealed
  }
}
