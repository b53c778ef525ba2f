// Writes the files of one attempt to the disk, and verifies each.

import { createHash } from 'node:crypto'
import { type FileHandle, open } from 'node:fs/promises'
import { append } from '../chunk-reader.ts'
import { ShareError } from '../errors.ts'
import { chunkBytes, syncBytes, syncsMax } from '../limits.ts'
import { broken, type Link } from '../link.ts'
import { readLine, writeLine } from '../protocol.ts'
import { chunksOf } from './file-chunks.ts'
import { digestCheck, type Entry } from './manifest.ts'
import { writingModeOf } from './modes.ts'
import type { PartialTransfer } from './partial-transfer.ts'

export async function receiveFiles(
  link: Link,
  partial: PartialTransfer,
  files: readonly Entry[],
): Promise<void> {
  const start = await partial.open()
  await writeLine(link, { ...start, keepsModes: true })
  /** Each ends after the one before it. The next files arrive meanwhile. */
  const recordings: Promise<void>[] = []
  try {
    for (const [number, entry] of files.entries().drop(start.file)) {
      const offset = number === start.file ? start.offset : 0
      await using opened = new AsyncDisposableStack()
      const mode = writingModeOf(entry)
      const file = opened.use(await open(partial.at(number), offset > 0 ? 'r+' : 'w', mode))
      const digest = await receiveFile(link, file, entry, offset)
      opened.move()
      const synced = sync(file).finally(() => file.close())
      const recording = Promise.all([synced, recordings.at(-1)]).then(() => partial.record(digest))
      recordings.push(inBackground(recording))
      if (recordings.length > syncsMax) await recordings.shift()
    }
    await recordings.at(-1)
  } finally {
    await Promise.allSettled(recordings)
  }
}

async function receiveFile(
  link: Link,
  file: FileHandle,
  { path, bytes = 0 }: Entry,
  offset: number,
): Promise<string> {
  const hash = createHash('sha256')
  if (offset > 0) await file.truncate(offset)
  for await (const chunk of chunksOf(file, 0, offset)) {
    link.signal.throwIfAborted()
    hash.update(chunk)
  }
  let [writing, syncing] = [Promise.resolve(), Promise.resolve()]
  for (let at = offset, syncedAt = offset; at < bytes; ) {
    const [from, parts] = [at, [] as Buffer[]]
    while (at < bytes && at - from < chunkBytes) {
      const chunk = await link.reader.read(Math.min(bytes, from + chunkBytes) - at)
      if (chunk === undefined) throw broken()
      hash.update(chunk)
      append(parts, chunk)
      at += chunk.length
    }
    await writing
    writing = inBackground(writeAll(file, parts, from))
    if (at - syncedAt < syncBytes) continue
    syncedAt = at
    syncing = inBackground(syncing.then(() => sync(file)))
  }
  await Promise.all([writing, syncing])
  const { sha256 } = await readLine<{ sha256: string }>(link, { sha256: digestCheck })
  if (sha256 === hash.digest('hex')) return sha256
  await file.truncate(0)
  throw new ShareError('SHARE_CHECKSUM', `the copy of "${path}" was damaged, and has been deleted`)
}

/** Linux reports a failed write once, and then reads the lost pages from its cache. */
async function sync(file: FileHandle): Promise<void> {
  try {
    await file.datasync()
  } catch (error) {
    await file.truncate(0)
    throw error
  }
}

/** A disk that fills up takes a part without an error. */
async function writeAll(file: FileHandle, parts: Buffer[], at: number): Promise<void> {
  const { bytesWritten } = await file.writev(parts, at)
  if (bytesWritten < parts.reduce((sum, part) => sum + part.length, 0))
    await writeAll(file, [Buffer.concat(parts).subarray(bytesWritten)], at + bytesWritten)
}

/** Its failure is seen where it is awaited. */
function inBackground(work: Promise<void>): Promise<void> {
  work.catch(() => {})
  return work
}
