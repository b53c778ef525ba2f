// A file of a known size and hash that arrives in order, maybe over several streams. It lies in memory, or on disk.

import { createHash } from 'node:crypto'
import { mib } from '@myelin/base'
import { openUnnamed, type UnnamedFile } from './unnamed-file.ts'

/** A whole file, in a form that another thread can read. */
export type StoredFile = Uint8Array | { readonly descriptor: number; readonly bytes: number }

export function hashOf(file: Uint8Array): string {
  return createHash('sha256').update(file).digest('hex')
}

export class ArrivingFile implements AsyncDisposable {
  readonly hash: string
  readonly bytes: number
  /** The bytes that have arrived. */
  length = 0
  readonly #digest = createHash('sha256')
  readonly #folder: string | undefined
  /** The whole file, or what has yet to be written to the disk. */
  readonly #buffer: Uint8Array
  #written = 0
  #handle: UnnamedFile | undefined

  /** Without a folder, it lies in memory. */
  constructor(hash: string, bytes: number, folder?: string) {
    this.hash = hash
    this.bytes = bytes
    this.#folder = folder
    this.#buffer = new Uint8Array(folder === undefined ? bytes : Math.min(bytes, mib))
  }

  async append(chunk: Uint8Array): Promise<void> {
    for (let at = 0; at < chunk.length; ) {
      const held = this.length - this.#written
      const part = chunk.subarray(at, at + this.#buffer.length - held)
      this.#digest.update(part)
      this.#buffer.set(part, held)
      this.length += part.length
      at += part.length
      if (held + part.length === this.#buffer.length || this.length === this.bytes)
        await this.#flush()
    }
  }

  /** Appends bytes that it has already. */
  async repeat(from: number, length: number): Promise<void> {
    if (this.#folder === undefined) return this.append(this.#buffer.subarray(from, from + length))
    await this.#flush()
    const piece = new Uint8Array(Math.min(length, mib))
    for (let done = 0; done < length; ) {
      const wanted = Math.min(piece.length, length - done)
      const { bytesRead } = await this.#handle!.read(piece, 0, wanted, from + done)
      await this.append(piece.subarray(0, bytesRead))
      done += bytesRead
    }
  }

  /** Whether all has arrived, and has the hash. */
  get isWhole(): boolean {
    return this.length === this.bytes && this.#digest.copy().digest('hex') === this.hash
  }

  get stored(): StoredFile {
    return this.#handle ? { descriptor: this.#handle.fd, bytes: this.bytes } : this.#buffer
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#handle?.close()
  }

  async #flush(): Promise<void> {
    if (this.#folder === undefined) return
    this.#handle ??= await openUnnamed(this.#folder)
    const start = this.#written
    for (let at = start; at < this.length; )
      at += (await this.#handle.write(this.#buffer, at - start, this.length - at, at)).bytesWritten
    this.#written = this.length
  }
}
