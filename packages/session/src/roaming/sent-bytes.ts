// The bytes that a session has written and its peer has not acknowledged, by their position since
// the beginning of the first connection. The oldest are dropped if there are too many.

import { unacknowledgedBytesMax } from '../limits.ts'
import { recycle } from '../records/sealed-buffers.ts'

/** Is added to the bytes of each chunk, so that many short ones reach the bound, too. */
const chunkCostBytes = 128

export class SentBytes {
  #chunks: (Uint8Array | undefined)[] = []
  /** The index of the oldest chunk, and the position of its first byte. */
  #head = 0
  #start = 0
  #end = 0
  /** The memory that the chunks keep in use. */
  #costBytes = 0

  /** The position behind the newest byte. */
  get end(): number {
    return this.#end
  }

  /** Nobody else may change or release the chunk. */
  add(chunk: Uint8Array): void {
    this.#chunks.push(chunk)
    this.#end += chunk.length
    this.#costBytes += costOf(chunk)
    while (this.#costBytes > unacknowledgedBytesMax) this.#shift()
  }

  /** Forgets the chunks that end at this position or before. `isUnused` lets it free them at once. */
  forget(position: number, isUnused: boolean): void {
    for (let next = this.#chunks[this.#head]; next !== undefined; next = this.#chunks[this.#head]) {
      if (this.#start + next.length > position) return
      this.#shift()
      if (isUnused) recycle(next)
    }
  }

  /** Whether everything from this position on is there. */
  has(position: number): boolean {
    return position >= this.#start && position <= this.#end
  }

  /** Returns views of everything from a position on that it `has`. */
  from(position: number): Uint8Array[] {
    this.forget(position, false)
    const chunks = this.#chunks.slice(this.#head) as Uint8Array[]
    return chunks.map((chunk, i) => (i === 0 ? chunk.subarray(position - this.#start) : chunk))
  }

  #shift(): void {
    const chunk = this.#chunks[this.#head] as Uint8Array
    this.#start += chunk.length
    this.#costBytes -= costOf(chunk)
    this.#chunks[this.#head] = undefined
    this.#head += 1
    if (2 * this.#head < this.#chunks.length) return
    this.#chunks = this.#chunks.slice(this.#head)
    this.#head = 0
  }
}

function costOf({ buffer }: Uint8Array): number {
  return buffer.byteLength + chunkCostBytes
}
