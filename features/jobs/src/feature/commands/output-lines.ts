// The output of a command as the parts and the result of its job. The parts depend only on the bytes,
// and not on how they arrive, so an attempt that repeats them replaces nothing.

import { createHash } from 'node:crypto'
import { kib, LineReader } from '@myelin/base'
import { valueBytesMax } from '../../limits.ts'
import { type OutputInParts, textOrBytes } from './job-output.ts'

/** A longer line comes in several parts. */
export const lineBytesMax = 64 * kib
/** The head of MessagePack takes five bytes of a result. */
const resultBytesMax = valueBytesMax - 5

type Value = string | Uint8Array

export class OutputLines {
  readonly #hash = createHash('sha256')
  readonly #kept: Uint8Array[] = []
  readonly #reader = new LineReader(lineBytesMax, { keepsNewline: true })
  #bytes = 0

  /** Returns the lines that are complete, each with its line break. */
  push(chunk: Buffer): Value[] {
    this.#hash.update(chunk)
    this.#bytes += chunk.length
    if (this.#bytes <= resultBytesMax) this.#kept.push(chunk)
    else this.#kept.length = 0
    const lines: Value[] = []
    const onLine = (line: Uint8Array): void => void lines.push(textOrBytes(line))
    // The reader never gets more than fills a part, so it refuses nothing.
    for (let start = 0; start < chunk.length; ) {
      if (this.#reader.pendingBytes === lineBytesMax) {
        const full = this.#reader.takePending()
        const cut = characterBoundary(full, chunk[start] as number)
        onLine(full.subarray(0, cut))
        this.#reader.push(full.subarray(cut), onLine)
      }
      const end = start + lineBytesMax - this.#reader.pendingBytes
      this.#reader.push(chunk.subarray(start, end), onLine)
      start = end
    }
    return lines
  }

  /** Takes what follows the last line break. */
  rest(): Value[] {
    return this.#reader.pendingBytes === 0 ? [] : [textOrBytes(this.#reader.takePending())]
  }

  result(): Value | OutputInParts {
    if (this.#bytes > resultBytesMax)
      return { outputBytes: this.#bytes, outputSha256: this.#hash.digest('hex') }
    return textOrBytes(Buffer.concat(this.#kept))
  }
}

/** Where a full part is cut so that it ends between two characters. `next` is the byte behind it. */
function characterBoundary(full: Uint8Array, next: number): number {
  let cut = full.length
  while (cut > full.length - 3 && (full[cut] ?? next) >> 6 === 2) cut -= 1
  return cut
}
