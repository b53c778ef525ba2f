// A file of a known size and hash that arrives in order, maybe over several streams. It lies in memory, or on disk.

import { emptyBytes, hexEncode } from '@myelin/base'
import { Sha256Prefix } from '@myelin/crypto'
import { type UnnamedFile, type UnnamedFiles, writeAt } from './unnamed-file.ts'

const writeBytes = 512 * 1024
const writesMax = 4

/** A whole file, in a form that another thread can read. */
export type StoredFile = Uint8Array | { readonly descriptor: number; readonly bytes: number }

export function hashOf(file: Uint8Array): string {
  return hexEncode(new Sha256Prefix().add(file).digest(emptyBytes))
}

export class ArrivingFile implements AsyncDisposable {
  readonly hash: string
  readonly bytes: number
  /** The bytes that have arrived. */
  length = 0
  /** Whether it is put together from several streams, or with copies. The session vouches for a single stream. */
  isJoined = false
  /** Whether `verify` has found it right. */
  isWhole = false
  readonly #disk: UnnamedFiles | undefined
  /** The whole file, or what has yet to go to the disk. */
  #buffer: Uint8Array
  #held = 0
  #handle: UnnamedFile | undefined
  /** The writes that are in progress, the oldest first. Each gives its buffer back. */
  readonly #writes: Promise<Uint8Array>[] = []

  /** Without `disk`, it lies in memory, which may be `spare` memory of its size. */
  constructor(hash: string, bytes: number, disk?: UnnamedFiles, spare?: Uint8Array) {
    this.hash = hash
    this.bytes = bytes
    this.#disk = disk
    this.#buffer = spare ?? new Uint8Array(disk === undefined ? bytes : writeBytes)
  }

  async append(chunk: Uint8Array): Promise<void> {
    for (let at = 0; at < chunk.length; ) {
      const part = chunk.subarray(at, at + Math.min(writeBytes, this.#buffer.length - this.#held))
      this.#buffer.set(part, this.#held)
      this.#held += part.length
      this.length += part.length
      at += part.length
      if (this.#disk !== undefined && this.#held === writeBytes) await this.#write(this.#disk)
    }
    if (this.length < this.bytes) return
    await this.#flush()
    if (this.#disk !== undefined) this.#buffer = emptyBytes
  }

  /** Appends bytes that it has already. */
  async repeat(from: number, length: number): Promise<void> {
    for await (const piece of this.#read(from, length)) await this.append(piece)
  }

  /** Call it when all has arrived. Resolves to whether a joined file has its hash. */
  async verify(): Promise<boolean> {
    this.isWhole = !this.isJoined || (await this.#hashOfAll()) === this.hash
    return this.isWhole
  }

  get stored(): StoredFile {
    return this.#handle ? { descriptor: this.#handle.fd, bytes: this.bytes } : this.#buffer
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.#writes)
    const handle = this.#handle
    this.#handle = undefined
    if (handle !== undefined) await this.#disk?.giveBack(handle)
  }

  async #hashOfAll(): Promise<string> {
    const digest = new Sha256Prefix()
    for await (const piece of this.#read(0, this.bytes)) digest.add(piece)
    return hexEncode(digest.digest(emptyBytes))
  }

  /** Each piece is good until the next one. */
  async *#read(from: number, length: number): AsyncGenerator<Uint8Array> {
    if (this.#disk === undefined) return yield this.#buffer.subarray(from, from + length)
    await this.#flush()
    const piece = new Uint8Array(Math.min(length, writeBytes))
    for (let done = 0; done < length; ) {
      const wanted = Math.min(piece.length, length - done)
      const { bytesRead } = await this.#handle!.read(piece, 0, wanted, from + done)
      if (bytesRead === 0) throw new Error('the file of an update is shorter than it was')
      yield piece.subarray(0, bytesRead)
      done += bytesRead
    }
  }

  async #flush(): Promise<void> {
    if (this.#disk === undefined) return
    if (this.#held > 0) await this.#write(this.#disk)
    await Promise.all(this.#writes)
    this.#writes.length = 0
  }

  /** It seldom waits for the disk, since chunks that wait in a stream cause full garbage collections. */
  async #write(disk: UnnamedFiles): Promise<void> {
    this.#handle ??= await disk.take()
    const [buffer, held] = [this.#buffer, this.#held]
    const written = writeAt(this.#handle, buffer.subarray(0, held), this.length - held)
    const returned = written.then(() => buffer)
    returned.catch(() => {})
    this.#writes.push(returned)
    this.#buffer =
      this.#writes.length < writesMax ? new Uint8Array(writeBytes) : await this.#writes.shift()!
    this.#held = 0
  }
}
