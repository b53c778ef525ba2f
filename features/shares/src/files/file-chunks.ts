// Reads a part of a file, one chunk ahead of its user.

import type { FileHandle } from 'node:fs/promises'
import { noteReceived } from '@myelin/base/system'
import { chunkBytes } from '../limits.ts'

/** Ends early if the file does. Each chunk belongs to its taker. */
export async function* chunksOf(
  file: FileHandle,
  from: number,
  to: number,
): AsyncGenerator<Buffer> {
  const read = async (at: number) => {
    const buffer = Buffer.allocUnsafeSlow(Math.min(chunkBytes, to - at))
    noteReceived(buffer.length)
    const { bytesRead } = await file.read(buffer, 0, buffer.length, at)
    return buffer.subarray(0, bytesRead)
  }
  for (let at = from, next = read(at); ; ) {
    const chunk = await next
    if (chunk.length === 0) return
    at += chunk.length
    next = read(at)
    next.catch(() => {})
    yield chunk
  }
}
