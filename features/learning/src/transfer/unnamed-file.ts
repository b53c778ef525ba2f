// Files without a name, which the system removes however the process ends. Other threads read them by their descriptors.

import { randomUUID } from 'node:crypto'
import { readSync } from 'node:fs'
import { type FileHandle, open, unlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export type UnnamedFile = FileHandle

/** A file is used again, since to overwrite it costs a small part of what a new one does. */
export class UnnamedFiles implements AsyncDisposable {
  readonly #folder: string
  readonly #spare: UnnamedFile[] = []
  #isClosed = false

  constructor(folder: string = tmpdir()) {
    this.#folder = folder
  }

  /** The file may have old content. */
  async take(): Promise<UnnamedFile> {
    return this.#spare.pop() ?? (await openUnnamed(this.#folder))
  }

  async giveBack(file: UnnamedFile): Promise<void> {
    if (this.#isClosed) await file.close()
    else this.#spare.push(file)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    await Promise.all(this.#spare.splice(0).map((file) => file.close()))
  }
}

async function openUnnamed(folder: string): Promise<UnnamedFile> {
  const path = join(folder, `update-${randomUUID()}.tmp`)
  const file = await open(path, 'wx+', 0o600)
  try {
    await unlink(path)
    return file
  } catch (error) {
    await file.close()
    throw error
  }
}

export async function writeAt(file: UnnamedFile, bytes: Uint8Array, at: number): Promise<void> {
  for (let done = 0; done < bytes.length; )
    done += (await file.write(bytes, done, bytes.length - done, at + done)).bytesWritten
}

/** Each result is good until the next call. */
export function unnamedReader(descriptor: number): (at: number, length: number) => Uint8Array {
  let buffer = new Uint8Array(0)
  return (at, length) => {
    if (buffer.length < length) buffer = new Uint8Array(length)
    for (let done = 0; done < length; ) {
      const bytes = readSync(descriptor, buffer, done, length - done, at + done)
      if (bytes === 0) throw new Error('the file of an update is shorter than it was')
      done += bytes
    }
    return buffer.subarray(0, length)
  }
}
