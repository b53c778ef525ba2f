// Copies a file into or out of a backup in pieces, so that memory does not grow with its size.

import { createHash } from 'node:crypto'
import { type FileHandle, mkdir, open } from 'node:fs/promises'
import { dirname } from 'node:path'

/** Encrypts or decrypts one file. */
export interface ChunkCoder extends Disposable {
  /** All chunks have this size but the last, which is shorter. */
  readonly chunkBytes: number
  /** Returns undefined for a chunk that was changed. The next call may overwrite the result. */
  code(chunk: Uint8Array): Uint8Array | undefined
}

export interface CopyOptions {
  /** The side that is in the backup. */
  readonly hashes: 'from' | 'to'
  /** It is disposed. */
  readonly coder: ChunkCoder | undefined
}

const plainChunkBytes = 64 * 1024
const chunksAtOnce = 16
/** A sync of the agent may have to wait for all that the disk has been given. */
const unsyncedBytesMax = 16 * 1024 * 1024

/** Resolves with the SHA-256 in hexadecimal, or with undefined if the coder refuses a chunk. */
export async function copyCoded(
  from: string,
  to: string,
  options: CopyOptions,
): Promise<string | undefined> {
  using coder = options.coder
  await using source = await open(from, 'r')
  await mkdir(dirname(to), { recursive: true, mode: 0o700 })
  await using target = await open(to, 'w', 0o600)
  const hash = createHash('sha256')
  const chunkBytes = coder?.chunkBytes ?? plainChunkBytes
  let unsynced = 0
  for await (const chunks of chunksOf(source, chunkBytes)) {
    for (const chunk of chunks) {
      const coded = coder === undefined ? chunk : coder.code(chunk)
      if (coded === undefined) return undefined
      hash.update(options.hashes === 'from' ? chunk : coded)
      await target.appendFile(coded)
      unsynced += coded.length
    }
    if (unsynced < unsyncedBytesMax) continue
    await target.datasync()
    unsynced = 0
  }
  return hash.digest('hex')
}

export async function hashOf(path: string): Promise<string> {
  await using file = await open(path, 'r')
  const hash = createHash('sha256')
  for await (const chunks of chunksOf(file, plainChunkBytes))
    for (const chunk of chunks) hash.update(chunk)
  return hash.digest('hex')
}

/** Ends with a short chunk, at the size that the file had at first. Their memory is used again. */
async function* chunksOf(file: FileHandle, chunkBytes: number): AsyncGenerator<Uint8Array[]> {
  let { size: left } = await file.stat()
  const buffer = new Uint8Array(Math.min(left + 1, chunkBytes * chunksAtOnce))
  for (let isLast = false; !isLast; ) {
    let filled = 0
    while (filled < buffer.length && left > 0) {
      const { bytesRead } = await file.read(buffer, filled, Math.min(buffer.length - filled, left))
      left = bytesRead === 0 ? 0 : left - bytesRead
      filled += bytesRead
    }
    isLast = filled < buffer.length || filled % chunkBytes !== 0
    const length = Math.floor(filled / chunkBytes) + (isLast ? 1 : 0)
    const read = buffer.subarray(0, filled)
    yield Array.from({ length }, (_, at) => read.subarray(at * chunkBytes, (at + 1) * chunkBytes))
  }
}
