// The bytes that a session has written and its peer has not acknowledged, by their position since
// the beginning of the first connection. The oldest are dropped if there are too many.
//
// Of a record that can be encrypted again, it keeps only the way to do that (repeatable-record.ts).

import { unacknowledgedBytesMax } from '../limits.ts'
import { RepeatableRecord } from '../records/repeatable-record.ts'
import { recycle, sealedBufferBytes } from '../records/sealed-buffers.ts'

/** Is added to the bytes of each chunk, so that many short ones reach the bound, too. */
const chunkCostBytes = 128

type Chunk = Uint8Array | RepeatableRecord

export class SentBytes {
  #chunks: (Chunk | undefined)[] = []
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
  add(chunk: Chunk): void {
    const isShared =
      chunk instanceof RepeatableRecord && this.#chunks.at(-1) instanceof RepeatableRecord
    if (isShared && chunk.continues) chunk.bufferCount -= 1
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
      if (isUnused && next instanceof Uint8Array) recycle(next)
    }
  }

  /** Encrypts the repeatable records again. If one fails, it is forgotten with all before it. */
  keepCiphertext(): void {
    let [position, lostEnd] = [this.#start, 0]
    for (let at = this.#head; at < this.#chunks.length; at += 1) {
      const chunk = this.#chunks[at] as Chunk
      position += chunk.length
      if (chunk instanceof Uint8Array) continue
      const record = chunk.repeat()
      chunk.release()
      if (record === undefined) lostEnd = position
      else {
        this.#chunks[at] = record
        this.#costBytes += costOf(record) - costOf(chunk)
      }
    }
    this.forget(lostEnd, false)
  }

  /** Whether everything from this position on is there. */
  has(position: number): boolean {
    return position >= this.#start && position <= this.#end
  }

  /** Returns views of everything from a position on that it `has` after `keepCiphertext`. */
  from(position: number): Uint8Array[] {
    this.forget(position, false)
    const chunks = this.#chunks.slice(this.#head) as Uint8Array[]
    return chunks.map((chunk, i) => (i === 0 ? chunk.subarray(position - this.#start) : chunk))
  }

  #shift(): void {
    const chunk = this.#chunks[this.#head] as Chunk
    if (chunk instanceof RepeatableRecord) chunk.release()
    this.#start += chunk.length
    this.#costBytes -= costOf(chunk)
    this.#chunks[this.#head] = undefined
    this.#head += 1
    if (2 * this.#head < this.#chunks.length) return
    this.#chunks = this.#chunks.slice(this.#head)
    this.#head = 0
  }
}

/** A repeatable record counts with the buffers of its frames, which are as large as those of ciphertext. */
function costOf(chunk: Chunk): number {
  const bytes =
    chunk instanceof Uint8Array ? chunk.buffer.byteLength : chunk.bufferCount * sealedBufferBytes
  return bytes + chunkCostBytes
}
