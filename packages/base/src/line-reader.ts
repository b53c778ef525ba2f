// Splits a byte stream into lines, for protocols with one document per line. Only a line feed ends
// a line, and a carriage return before it stays in the line. Lines are bytes, so a chunk may end
// inside a UTF-8 character or a CRLF. A line that never ends is detected at the limit, whatever the
// size of the chunks. The time is linear in the number of bytes. Pure.

import { emptyBytes } from './bytes.ts'

const newline = 0x0a
const capacityFirst = 4096

/** Options of `LineReader`. */
export interface LineReaderOptions {
  /** Lines end with their newline. It does not count towards the limit. */
  readonly keepsNewline?: boolean
}

/** Takes chunks of bytes, and reports the lines that they complete. */
export class LineReader {
  readonly #bytesMax: number
  readonly #newlineBytes: number
  #pending: Uint8Array = emptyBytes
  #length = 0

  /** `bytesMax` limits a line without its newline. */
  constructor(bytesMax: number, { keepsNewline = false }: LineReaderOptions = {}) {
    this.#bytesMax = bytesMax
    this.#newlineBytes = keepsNewline ? 1 : 0
  }

  /** Bytes of the incomplete line. */
  get pendingBytes(): number {
    return this.#length
  }

  /**
   * Calls `onLine` for each line that `chunk` completes. A line may be a view of `chunk`; the reader
   * never writes to it again. Returns false if a line is too long. Nothing can be read after that.
   */
  push(chunk: Uint8Array, onLine: (line: Uint8Array) => void): boolean {
    let start = 0
    for (let end = chunk.indexOf(newline); end >= 0; end = chunk.indexOf(newline, start)) {
      if (this.#length + end - start > this.#bytesMax) return false
      onLine(this.#finish(chunk.subarray(start, end + this.#newlineBytes)))
      start = end + 1
    }
    if (this.#length + chunk.length - start > this.#bytesMax) return false
    if (start < chunk.length) this.#append(chunk.subarray(start))
    return true
  }

  /** Removes the incomplete line and returns it, as at the end of the stream. It may be empty. */
  takePending(): Uint8Array {
    const line = this.#pending.subarray(0, this.#length)
    this.#pending = emptyBytes
    this.#length = 0
    return line
  }

  #finish(part: Uint8Array): Uint8Array {
    if (this.#length === 0) return part
    this.#append(part)
    return this.takePending()
  }

  #append(part: Uint8Array): void {
    const length = this.#length + part.length
    if (length > this.#pending.length) {
      // Doubling keeps the copying linear.
      const capacity = Math.max(length, capacityFirst, this.#pending.length * 2)
      const grown = new Uint8Array(Math.min(capacity, this.#bytesMax + this.#newlineBytes))
      grown.set(this.#pending.subarray(0, this.#length))
      this.#pending = grown
    }
    this.#pending.set(part, this.#length)
    this.#length = length
  }
}

/**
 * Yields the lines of a stream without their newlines, and drops what follows the last one. Throws
 * `SyntaxError` at a line of more than `bytesMax` bytes, after the lines before it.
 */
export async function* readLines(
  chunks: AsyncIterable<Uint8Array>,
  bytesMax: number,
): AsyncGenerator<Uint8Array, undefined> {
  const reader = new LineReader(bytesMax)
  for await (const chunk of chunks) {
    const lines: Uint8Array[] = []
    const isWithinLimit = reader.push(chunk, (line) => lines.push(line))
    for (const line of lines) yield line
    if (!isWithinLimit) throw new SyntaxError(`a line can have at most ${bytesMax} bytes`)
  }
}
