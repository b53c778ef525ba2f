// The bytes of a table file. It is opened anew for each reading, so nothing has to be closed, and every
// reading that ends has seen the same bytes.

import type { BigIntStats } from 'node:fs'
import { type FileHandle, open, stat } from 'node:fs/promises'
import { pipeline, Readable } from 'node:stream'
import { crc32, createGunzip } from 'node:zlib'
import { LearningError } from './errors.ts'
import { pieceBytes } from './limits.ts'
import { refusal } from './refusal.ts'

const failures: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file. Check the path.',
  EACCES: 'you may not read this file. Check its permissions.',
  Z_BUF_ERROR: 'the compressed file is cut off. Copy it again.',
  Z_DATA_ERROR: 'the compressed file is damaged. Copy it again.',
}

/** Bytes that follow each other, and how much of the file has been read with them. */
export interface BytePiece {
  readonly bytes: Buffer
  readonly progress: number
}

export class TableFile {
  readonly name: string
  readonly size: number
  readonly #stamp: string
  /** Of the first whole reading. It shows a change that kept the size and the time. */
  #checksum: number | undefined

  constructor(name: string, stats: BigIntStats) {
    this.name = name
    this.size = Number(stats.size)
    this.#stamp = stampOf(stats)
  }

  static async at(name: string): Promise<TableFile> {
    const stats = await stat(name, { bigint: true }).catch((error: unknown) => {
      throw readFailure(name, error)
    })
    if (stats.isDirectory()) throw refusal({ name }, 'this is a folder. Name a file in it.')
    if (!stats.isFile()) {
      const fault = 'this is a pipe or a device, and a table is read more than once.'
      throw refusal({ name }, `${fault} Save it as a file first.`)
    }
    return new TableFile(name, stats)
  }

  /** The bytes from `start` to `end`, as they are stored. */
  async slice(start: number, end: number): Promise<Uint8Array<ArrayBuffer>> {
    try {
      await using handle = await open(this.name)
      const bytes = new Uint8Array(Math.max(0, Math.min(end, this.size) - start))
      for (let at = 0; at < bytes.length; ) {
        const { bytesRead } = await handle.read(bytes, at, bytes.length - at, start + at)
        if (bytesRead === 0) throw this.#changed()
        at += bytesRead
      }
      await this.#demandSame(handle)
      return bytes
    } catch (error) {
      throw readFailure(this.name, error)
    }
  }

  /** All bytes, unpacked if they are compressed with gzip. */
  async *pieces(): AsyncGenerator<BytePiece> {
    const [first, second] = await this.slice(0, 2)
    try {
      if (first !== 0x1f || second !== 0x8b) {
        let read = 0
        for await (const bytes of this.#stored()) {
          read += bytes.length
          yield { bytes, progress: read / this.size }
        }
        return
      }
      const gunzip = createGunzip({ chunkSize: pieceBytes })
      // A failure of either stream ends the loop below.
      pipeline(Readable.from(this.#stored(), { objectMode: false }), gunzip, () => {})
      for await (const bytes of gunzip) yield { bytes, progress: gunzip.bytesWritten / this.size }
    } catch (error) {
      throw readFailure(this.name, error)
    }
  }

  async *#stored(): AsyncGenerator<Buffer> {
    await using handle = await open(this.name)
    let checksum = 0
    for (;;) {
      const buffer = Buffer.allocUnsafe(pieceBytes)
      const { bytesRead } = await handle.read(buffer, 0, pieceBytes)
      await this.#demandSame(handle)
      if (bytesRead === 0) break
      const bytes = buffer.subarray(0, bytesRead)
      checksum = crc32(bytes, checksum)
      yield bytes
    }
    this.#checksum ??= checksum
    if (checksum !== this.#checksum) throw this.#changed()
  }

  async #demandSame(handle: FileHandle): Promise<void> {
    if (stampOf(await handle.stat({ bigint: true })) !== this.#stamp) throw this.#changed()
  }

  #changed(): LearningError {
    const mend = 'Start again when it is complete, or use a copy.'
    return refusal(this, `the file has changed since it was opened. ${mend}`)
  }
}

function stampOf({ size, mtimeNs }: BigIntStats): string {
  return `${size} ${mtimeNs}`
}

function readFailure(name: string, error: unknown): LearningError {
  if (error instanceof LearningError) return error
  const { code = '', message } = error as NodeJS.ErrnoException
  return refusal({ name }, failures[code] ?? `the file cannot be read: ${message}`, error)
}
