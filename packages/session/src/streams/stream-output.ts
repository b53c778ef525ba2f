// The sending direction of a stream: the bytes that wait, the peer's credit for them, and how far its end has come.

import { streamHighWaterBytes } from '../limits.ts'
import { SendCredit } from '../messages/credit.ts'

export class StreamOutput {
  state: 'open' | 'finishing' | 'done' = 'open'
  /** It is also set if the direction had ended before. */
  isFinishCalled = false
  isFinSent = false
  readonly #credit = new SendCredit()
  readonly #chunks: Uint8Array[] = []
  #queuedBytes = 0

  get queuedBytes(): number {
    return this.#queuedBytes
  }

  /** Whether a writer should wait. */
  get isFull(): boolean {
    return this.#queuedBytes >= streamHighWaterBytes
  }

  /** Whether bytes or the end wait to be sent. */
  get isPending(): boolean {
    return this.#queuedBytes > 0 || this.state === 'finishing'
  }

  get sendableBytes(): number {
    return Math.min(this.#queuedBytes, this.#credit.available)
  }

  raiseLimit(limit: number): void {
    this.#credit.raise(limit)
  }

  /** Takes ownership of the bytes. */
  push(bytes: Uint8Array): void {
    if (bytes.length === 0) return
    this.#chunks.push(bytes)
    this.#queuedBytes += bytes.length
  }

  /** Moves the next `bytes` queued bytes into `target` at `offset`, and uses credit for them. */
  take(target: Uint8Array, offset: number, bytes: number): void {
    let at = offset
    let rest = bytes
    while (rest > 0) {
      const chunk = this.#chunks[0] as Uint8Array
      const part = chunk.length <= rest ? chunk : chunk.subarray(0, rest)
      target.set(part, at)
      if (part.length === chunk.length) this.#chunks.shift()
      else this.#chunks[0] = chunk.subarray(part.length)
      at += part.length
      rest -= part.length
    }
    this.#credit.use(bytes)
    this.#queuedBytes -= bytes
  }

  /** Queues the end. Returns false if the direction has one already. */
  finish(): boolean {
    this.isFinishCalled = true
    if (this.state !== 'open') return false
    this.state = 'finishing'
    return true
  }

  drop(): void {
    this.#chunks.length = 0
    this.#queuedBytes = 0
  }
}
