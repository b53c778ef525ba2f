// The receiving half of a stream through a hole: it puts segments in order, and says what has
// arrived. It holds at most `windowSegments`, whatever the peer sends. Pure.

import { concatBytes } from '@myelin/base'
import type { AckFrame, DataFrame } from './hole-frames.ts'
import { windowSegments } from './limits.ts'

/** Segments that are passed on in one piece. */
const joinedMax = 56

export class SegmentReceiver {
  /** Whether the end of the stream was read. */
  hasEnded = false
  /** Segments that are complete and unread, and those that have come too early. */
  readonly #ready: Uint8Array[] = []
  readonly #early = new Map<number, Uint8Array>()
  #next = 0
  #highest = -1
  #order = 0

  /** Returns false if the segment lies beyond the limit that the peer was given. */
  take({ order, segment, bytes }: DataFrame): boolean {
    if (segment >= this.#limit) return false
    this.#order = Math.max(this.#order, order)
    this.#highest = Math.max(this.#highest, segment)
    if (segment > this.#next) this.#early.set(segment, bytes)
    if (segment !== this.#next) return true
    for (let found: Uint8Array | undefined = bytes; found !== undefined; ) {
      this.#ready.push(found)
      this.#early.delete(this.#next)
      this.#next += 1
      found = this.#early.get(this.#next)
    }
    return true
  }

  /** Returns the next bytes, none at the end, and undefined if nothing has arrived. */
  read(): Uint8Array | undefined {
    if (this.hasEnded || this.#ready.length === 0) return undefined
    let count = 0
    while (count < joinedMax && (this.#ready[count]?.length ?? 0) > 0) count += 1
    this.hasEnded = count === 0
    return concatBytes(...this.#ready.splice(0, Math.max(1, count)))
  }

  ack(): AckFrame {
    const bits = new Uint8Array(Math.ceil((this.#highest + 1 - this.#next) / 8))
    for (const segment of this.#early.keys()) {
      const offset = segment - this.#next
      bits[offset >> 3] = (bits[offset >> 3] as number) | (1 << (offset & 7))
    }
    return { kind: 'ack', order: this.#order, next: this.#next, limit: this.#limit, bits }
  }

  get #limit(): number {
    return this.#next - this.#ready.length + windowSegments
  }
}
