// Reads lines and counted bytes from a source of chunks, only as fast as they are asked for.

import { LineReader } from '@myelin/base'
import { ShareError } from './errors.ts'

const newline = 0x0a

export class ChunkReader {
  receivedBytes = 0
  readonly #chunks: AsyncIterator<Uint8Array>
  #rest: Buffer | undefined

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#chunks = source[Symbol.asyncIterator]()
  }

  /** Undefined at the end. */
  async read(bytesMax = Number.POSITIVE_INFINITY): Promise<Buffer | undefined> {
    let chunk = this.#rest
    if (chunk === undefined) {
      const { done, value } = await this.#chunks.next()
      if (done) return undefined
      this.receivedBytes += value.length
      chunk = asBuffer(value)
    }
    return this.#take(chunk, bytesMax)
  }

  /** Undefined if the source ends before. */
  async exactly(bytes: number): Promise<Buffer | undefined> {
    const start = await this.read(bytes)
    if (start === undefined || start.length === bytes) return start
    const rest = await this.exactly(bytes - start.length)
    return rest && Buffer.concat([start, rest])
  }

  /** A line with its newline, which the last one may lack. Throws `SHARE_PROTOCOL` for a longer one. */
  async line(bytesMax: number): Promise<Buffer | undefined> {
    const reader = new LineReader(bytesMax, { keepsNewline: true })
    const lines: Uint8Array[] = []
    for (let part = await this.linePart(); part !== undefined; part = await this.linePart()) {
      if (!reader.push(part, (line) => lines.push(line)))
        throw new ShareError('SHARE_PROTOCOL', `a message can have at most ${bytesMax} bytes`)
      if (lines[0] !== undefined) return asBuffer(lines[0])
    }
    return reader.pendingBytes > 0 ? asBuffer(reader.takePending()) : undefined
  }

  /** The next bytes, up to a newline and with it. */
  async linePart(): Promise<Buffer | undefined> {
    const chunk = await this.read()
    const end = chunk?.indexOf(newline) ?? -1
    return chunk && end >= 0 ? this.#take(chunk, end + 1) : chunk
  }

  #take(chunk: Buffer, bytes: number): Buffer {
    this.#rest = chunk.length > bytes ? chunk.subarray(bytes) : undefined
    return this.#rest === undefined ? chunk : chunk.subarray(0, bytes)
  }
}

/** Short chunks are joined, because each can keep a whole record of its session in memory. */
export function append(parts: Buffer[], chunk: Buffer): void {
  const last = parts.at(-1)
  if (last === undefined || last.length + chunk.length > 16_384) parts.push(chunk)
  else parts[parts.length - 1] = Buffer.concat([last, chunk])
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
}
