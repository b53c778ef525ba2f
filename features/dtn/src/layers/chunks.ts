// Collects received bytes until there are enough, and joins them once.

import { concatBytes, emptyBytes } from '@myelin/base'

export class Chunks {
  #chunks: Uint8Array[] = []
  #length = 0
  /** How many bytes have to be there before they are examined. */
  needs = 1

  get isEmpty(): boolean {
    return this.#length === 0
  }

  push(chunk: Uint8Array): void {
    this.#chunks.push(chunk)
    this.#length += chunk.length
  }

  /** Returns all available bytes as one array; undefined if there are fewer than `needs`. */
  peek(): Uint8Array | undefined {
    if (this.#length < this.needs) return undefined
    if (this.#chunks.length > 1) this.#chunks = [concatBytes(...this.#chunks)]
    return this.#chunks[0] ?? emptyBytes
  }

  /** Removes bytes from the front, after `peek`. */
  skip(length: number): void {
    const [first = emptyBytes, ...rest] = this.#chunks
    this.#length -= length
    this.#chunks = length === first.length ? rest : [first.subarray(length), ...rest]
    this.needs = 1
  }
}
