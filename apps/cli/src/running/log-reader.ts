// Reads a log that is rotated: `agent.log` is the newest file, `agent.log.1` the one before it, and so on.

import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { LineReader } from '@myelin/base'

const chunkBytes = 65_536
const newline = 0x0a

export class LogReader implements Disposable {
  readonly #path: string
  /** The newest file that has been read. It stays the same file when it is renamed. */
  #descriptor: number | undefined
  #position = 0
  readonly #reader = new LineReader(Number.POSITIVE_INFINITY)

  constructor(path: string) {
    this.#path = path
  }

  /** The last lines so far. Call it once, before `news`. */
  last(count: number): string[] {
    const chunks: Buffer[] = []
    let lines = 0
    for (const descriptor of this.#files()) {
      let end = fstatSync(descriptor).size
      const isNewest = this.#descriptor === undefined
      if (isNewest) [this.#descriptor, this.#position] = [descriptor, end]
      while (end > 0 && lines <= count) {
        const start = Math.max(0, end - chunkBytes)
        const chunk = read(descriptor, start, end - start)
        chunks.unshift(chunk)
        for (const byte of chunk) if (byte === newline) lines += 1
        end = start
      }
      if (!isNewest) closeSync(descriptor)
      if (lines > count) break
    }
    const all = chunks.flatMap((chunk) => this.#linesOf(chunk))
    return all.slice(Math.max(0, all.length - count))
  }

  /** The lines since the last call, also those in files that have been rotated in between. */
  *news(): Generator<string> {
    const own = this.#descriptor === undefined ? undefined : fstatSync(this.#descriptor).ino
    const newer: number[] = []
    for (const descriptor of this.#files()) {
      if (fstatSync(descriptor).ino === own) {
        closeSync(descriptor)
        break
      }
      newer.unshift(descriptor)
    }
    yield* this.#rest()
    for (const descriptor of newer) {
      this[Symbol.dispose]()
      this.#descriptor = descriptor
      this.#position = 0
      yield* this.#rest()
    }
  }

  [Symbol.dispose](): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor)
    this.#descriptor = undefined
  }

  *#rest(): Generator<string> {
    if (this.#descriptor === undefined) return
    // A log of one file is emptied instead of renamed.
    if (fstatSync(this.#descriptor).size < this.#position) this.#position = 0
    for (;;) {
      const chunk = read(this.#descriptor, this.#position, chunkBytes)
      if (chunk.length === 0) return
      this.#position += chunk.length
      yield* this.#linesOf(chunk)
    }
  }

  #linesOf(chunk: Buffer): string[] {
    const lines: string[] = []
    this.#reader.push(chunk, (line) => lines.push(Buffer.from(line).toString()))
    return lines
  }

  /** Opens the files, the newest first. A rotation leaves one number out for a moment, or shows a file twice. */
  *#files(): Generator<number> {
    const seen = new Set<number>()
    for (let index = 0, missing = 0; missing < 2; index += 1) {
      const descriptor = openIfThere(index === 0 ? this.#path : `${this.#path}.${index}`)
      missing = descriptor === undefined ? missing + 1 : 0
      if (descriptor === undefined) continue
      const { ino } = fstatSync(descriptor)
      if (seen.has(ino)) closeSync(descriptor)
      else yield descriptor
      seen.add(ino)
    }
  }
}

function read(descriptor: number, position: number, bytes: number): Buffer {
  const chunk = Buffer.alloc(bytes)
  return chunk.subarray(0, readSync(descriptor, chunk, 0, bytes, position))
}

function openIfThere(path: string): number | undefined {
  try {
    return openSync(path, 'r')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}
