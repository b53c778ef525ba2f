// Writes the files of one attempt to the disk, and verifies each.

import { createHash, hash } from 'node:crypto'
import { closeSync, fdatasync, ftruncateSync, openSync, writeFileSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { promisify } from 'node:util'
import { append } from '../chunk-reader.ts'
import { ShareError } from '../errors.ts'
import { batchBytes, chunkBytes, syncBytes } from '../limits.ts'
import { broken, type Link } from '../link.ts'
import { readLine, writeLine } from '../protocol.ts'
import { chunksOf } from './file-chunks.ts'
import { digestCheck, type Entry } from './manifest.ts'
import { writingModeOf } from './modes.ts'
import { pace } from './pace.ts'
import type { PartialTransfer } from './partial-transfer.ts'
import { type OpenFile, SyncBatches, syncFile } from './sync-batches.ts'

const datasync = promisify(fdatasync)

export async function receiveFiles(
  link: Link,
  partial: PartialTransfer,
  files: readonly Entry[],
): Promise<void> {
  const start = await partial.open()
  // A sender of 0.4.0 warns unless it gets `keepsModes`.
  await writeLine(link, { ...start, keepsModes: true })
  const syncs = new SyncBatches((...digests) => partial.record(...digests))
  const pause = pace()
  try {
    for (const [number, entry] of files.entries().drop(start.file)) {
      const offset = number === start.file ? start.offset : 0
      const [path, mode] = [partial.at(number), writingModeOf(entry)]
      if (offset === 0 && (entry.bytes ?? 0) <= batchBytes) {
        const { content, digest } = await receiveWhole(link, entry)
        await syncs.add(written(path, content, mode), digest)
      } else {
        await using opened = new AsyncDisposableStack()
        const file = opened.use(await open(path, offset > 0 ? 'r+' : 'w', mode))
        const digest = await receiveFile(link, file, entry, offset)
        opened.move()
        await syncs.add(file, digest)
      }
      await pause()
    }
  } finally {
    await syncs.flush()
  }
}

async function receiveWhole(
  link: Link,
  { path, bytes = 0 }: Entry,
): Promise<{ content: Buffer; digest: string }> {
  const content = Buffer.allocUnsafe(bytes)
  for (let at = 0; at < bytes; ) {
    const chunk = await link.reader.read(bytes - at)
    if (chunk === undefined) throw broken()
    at += chunk.copy(content, at)
  }
  const digest = hash('sha256', content)
  if (await isConfirmed(link, digest)) return { content, digest }
  throw damaged(path)
}

function written(path: string, content: Buffer, mode: number): OpenFile {
  const fd = openSync(path, 'w', mode)
  const file: OpenFile = {
    datasync: () => datasync(fd),
    truncate: async (bytes) => ftruncateSync(fd, bytes),
    close: async () => closeSync(fd),
  }
  try {
    writeFileSync(fd, content)
    return file
  } catch (error) {
    closeSync(fd)
    throw error
  }
}

async function receiveFile(
  link: Link,
  file: FileHandle,
  { path, bytes = 0 }: Entry,
  offset: number,
): Promise<string> {
  const hashing = createHash('sha256')
  if (offset > 0) await file.truncate(offset)
  for await (const chunk of chunksOf(file, 0, offset)) {
    link.signal.throwIfAborted()
    hashing.update(chunk)
  }
  let [writing, syncing] = [Promise.resolve(), Promise.resolve()]
  for (let at = offset, syncedAt = offset; at < bytes; ) {
    const [from, parts] = [at, [] as Buffer[]]
    while (at < bytes && at - from < chunkBytes) {
      const chunk = await link.reader.read(Math.min(bytes, from + chunkBytes) - at)
      if (chunk === undefined) throw broken()
      hashing.update(chunk)
      append(parts, chunk)
      at += chunk.length
    }
    await writing
    writing = inBackground(writeAll(file, parts, from))
    if (at - syncedAt < syncBytes) continue
    syncedAt = at
    syncing = inBackground(syncing.then(() => syncFile(file)))
  }
  await Promise.all([writing, syncing])
  const digest = hashing.digest('hex')
  if (await isConfirmed(link, digest)) return digest
  await file.truncate(0)
  throw damaged(path)
}

async function isConfirmed(link: Link, digest: string): Promise<boolean> {
  return (await readLine<{ sha256: string }>(link, { sha256: digestCheck })).sha256 === digest
}

function damaged(path: string): ShareError {
  return new ShareError('SHARE_CHECKSUM', `the copy of "${path}" was damaged, and has been deleted`)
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
