// Cuts the bytes of a stream into frames. A peer chooses the size of its chunks, so they are not kept
// one by one: a frame that comes byte by byte would take 200 times its size.

import { ByteReader, ByteWriter, emptyBytes } from '@myelin/base'
import { frameBytesMax } from '../limits.ts'

const headBytes = 9

export class Frames {
  #bytes: Uint8Array = emptyBytes
  /** Holds `#bytes` while a frame arrives in several chunks. */
  #growing: ByteWriter | undefined

  get pendingBytes(): number {
    return this.#bytes.length
  }

  /** The chunk is copied. */
  add(chunk: Uint8Array): void {
    this.#growing ??= new ByteWriter(this.#bytes.length + chunk.length).put(this.#bytes)
    this.#bytes = this.#growing.put(chunk).view()
  }

  /** The next frame without its length, if it is complete. Nothing overwrites its bytes. */
  next(): ByteReader | 'malformed' | undefined {
    const bytes = this.#bytes
    if (bytes.length < headBytes) return undefined
    const end = 4 + new ByteReader(bytes).u32()
    if (end < headBytes || end > frameBytesMax) return 'malformed'
    if (bytes.length < end) return undefined
    this.#bytes = end === bytes.length ? emptyBytes : bytes.subarray(end)
    this.#growing = undefined
    return new ByteReader(bytes.subarray(4, end))
  }
}
