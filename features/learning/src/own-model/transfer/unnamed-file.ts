// A file without a name, which the system removes however the process ends. Other threads read it by its descriptor.

import { randomUUID } from 'node:crypto'
import { readSync } from 'node:fs'
import { type FileHandle, open, unlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export type UnnamedFile = FileHandle

export function temporaryFolder(): string {
  return tmpdir()
}

export async function openUnnamed(folder: string): Promise<UnnamedFile> {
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
