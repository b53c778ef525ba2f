// Reads lines and counted bytes from a source of chunks, only as fast as they are asked for.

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
      chunk = Buffer.from(value.buffer, value.byteOffset, value.length)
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
    const parts: Buffer[] = []
    let bytes = 0
    for (let part = await this.linePart(); part !== undefined; part = await this.linePart()) {
      const isLast = part.at(-1) === newline
      bytes += part.length - (isLast ? 1 : 0)
      if (bytes > bytesMax)
        throw new ShareError('SHARE_PROTOCOL', `a message can have at most ${bytesMax} bytes`)
      append(parts, part)
      if (isLast) break
    }
    return parts.length > 1 ? Buffer.concat(parts) : parts[0]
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
