// A file to which batches are appended. A batch counts when it is on the disk for good. Batches that
// are written while the disk is busy are joined, so they cost one sync.
//
//   batch   magic(u32) · bytes(u32) · crc32(u32) · content
//
// A batch is written when the one before it has been synced. A damaged batch at the end is therefore
// one that was never confirmed, and a damaged batch before a whole one is a fault of the disk. An empty
// batch follows the last one when that has been synced, so that damage to it is noticed, too.
// The next batch overwrites it.
//
// While the file is open, it ends in filler that batches overwrite, because a sync that need not
// save a new length is about twice as fast. To a reader, the filler is a damaged batch at the end.

import { fdatasync, writeSync } from 'node:fs'
import { type FileHandle, open, readFile } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import { writeFileAtomic } from '@myelin/base/system'
import { ConsensusError } from '@myelin/consensus'
import { NodeError } from '@myelin/feature'
import { directWriteBytesMax, logRoomBytes } from './limits.ts'

const magic = 0x6d79656c
const headBytes = 12
/** Zeros after the magic of a torn batch would read as an empty batch. */
const filler = 0xff
const emptyBatch = encodeBatch([])

interface Waiting {
  readonly content: Uint8Array
  resolve(): void
  reject(error: unknown): void
}

export class BatchFile {
  readonly #file: FileHandle
  #waiting: Waiting[] = []
  /** Where the next batch goes, and the length of the file without and with its filler. */
  #position: number
  #usedBytes: number
  #fileBytes: number
  #writing: Promise<void> | undefined
  #isClosed = false
  #failure: unknown

  private constructor(file: FileHandle, bytes: number) {
    this.#file = file
    this.#position = bytes
    this.#usedBytes = bytes
    this.#fileBytes = bytes
  }

  /** Creates the file with its first batch. It is there completely, or not at all. */
  static async create(path: string, first: Uint8Array): Promise<BatchFile> {
    const batch = encodeBatch([first])
    await writeFileAtomic(path, batch)
    return new BatchFile(await open(path, 'r+'), batch.length)
  }

  /** Opens a file, and calls `take` with each batch. Throws `CONSENSUS_LOG` if it is damaged. */
  static async open(path: string, take: (content: Uint8Array) => void): Promise<BatchFile> {
    const bytes = await readFile(path)
    const end = readBatches(bytes, take)
    if (isDamagedAt(bytes, end))
      throw new ConsensusError('CONSENSUS_LOG', `${path} is damaged at byte ${end}`, {
        kind: 'fatal',
      })
    const file = await open(path, 'r+')
    try {
      await file.truncate(end)
      // A process that was killed may have left its last batch unsynced, and it counts from now on.
      await file.datasync()
    } catch (error) {
      await file.close()
      throw error
    }
    return new BatchFile(file, end)
  }

  /** Resolves when the content is on the disk. After a failure, all further calls fail. */
  append(content: Uint8Array): Promise<void> {
    if (this.#isClosed)
      return Promise.reject(
        new NodeError('NODE_CLUSTER', 'the log is closed', { reason: 'closed' }),
      )
    return new Promise((resolve, reject) => {
      this.#waiting.push({ content, resolve, reject })
      this.#writing ??= this.#write()
    })
  }

  /** What was appended before is still written. */
  async close(): Promise<void> {
    this.#isClosed = true
    await this.#writing
    // Filler that stays does no harm.
    if (this.#usedBytes < this.#fileBytes)
      await this.#file.truncate(this.#usedBytes).catch(() => {})
    await this.#file.close()
  }

  async #write(): Promise<void> {
    // What the caller sends to other members leaves first, so that their disks work meanwhile.
    await endOfTurn()
    while (this.#waiting.length > 0) {
      const batch = this.#waiting
      this.#waiting = []
      try {
        if (this.#failure !== undefined) throw this.#failure
        await this.#save(encodeBatch(batch.map(({ content }) => content)))
        for (const { resolve } of batch) resolve()
        await endOfTurn()
        if (this.#waiting.length === 0) this.#put(emptyBatch)
      } catch (error) {
        // What a failed sync has written is unknown, and a second sync would say nothing about it.
        this.#failure ??= error
        for (const { reject } of batch) reject(error)
      }
    }
    this.#writing = undefined
  }

  async #save(batch: Uint8Array): Promise<void> {
    const end = this.#position + batch.length
    if (batch.length > directWriteBytesMax) await this.#putLarge(batch)
    else {
      this.#put(batch)
      if (end + headBytes > this.#fileBytes) await this.#makeRoom(end)
    }
    await new Promise<void>((resolve, reject) =>
      fdatasync(this.#file.fd, (error) => (error === null ? resolve() : reject(error))),
    )
    this.#position = end
  }

  #put(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length; )
      at += writeSync(this.#file.fd, bytes, at, bytes.length - at, this.#position + at)
    this.#wrote(bytes)
  }

  async #putLarge(bytes: Uint8Array): Promise<void> {
    for (let at = 0; at < bytes.length; )
      at += (await this.#file.write(bytes, at, bytes.length - at, this.#position + at)).bytesWritten
    this.#wrote(bytes)
  }

  #wrote({ length }: Uint8Array): void {
    this.#usedBytes = this.#position + length
    this.#fileBytes = Math.max(this.#fileBytes, this.#usedBytes)
  }

  /** A disk that is nearly full may have no room for filler, and still some for batches. */
  async #makeRoom(from: number): Promise<void> {
    const room = Buffer.alloc(logRoomBytes, filler)
    const written = await this.#file.write(room, 0, room.length, from).catch(() => undefined)
    this.#fileBytes = Math.max(this.#fileBytes, from + (written?.bytesWritten ?? 0))
  }
}

/**
 * Returns the whole batches of a file that another process may be writing, or all of a damaged one.
 * A reader that the writer overtakes finds filler before a batch, but no longer when it looks again.
 */
export async function readBatchFile(
  path: string,
  read: (path: string) => Promise<Buffer> = readFile,
): Promise<Uint8Array> {
  let endBefore = -1
  for (;;) {
    const bytes = await read(path)
    const end = readBatches(bytes, () => {})
    if (!isDamagedAt(bytes, end)) return bytes.subarray(0, end)
    if (end === endBefore) return bytes
    endBefore = end
  }
}

/** The same file may be written meanwhile. */
export async function isBatchFileDamaged(path: string): Promise<boolean> {
  const bytes = Buffer.from(await readBatchFile(path))
  return isDamagedAt(
    bytes,
    readBatches(bytes, () => {}),
  )
}

/** `end` is after the last whole batch. The first one was there completely from the beginning. */
function isDamagedAt(bytes: Buffer, end: number): boolean {
  return end === 0 || hasBatchAfter(bytes, end + 1)
}

function endOfTurn(): Promise<void> {
  return new Promise((resolve) => process.nextTick(resolve))
}

function encodeBatch(contents: readonly Uint8Array[]): Uint8Array {
  const head = Buffer.alloc(headBytes)
  const length = contents.reduce((sum, { length: bytes }) => sum + bytes, 0)
  const sum = contents.reduce((crc, content) => crc32(content, crc), 0)
  head.writeUInt32BE(magic, 0)
  head.writeUInt32BE(length, 4)
  head.writeUInt32BE(sum, 8)
  return Buffer.concat([head, ...contents])
}

/** Returns the position after the last whole batch. */
function readBatches(bytes: Buffer, take: (content: Uint8Array) => void): number {
  let at = 0
  for (;;) {
    const content = batchAt(bytes, at)
    if (content === undefined) return at
    if (content.length > 0) take(content)
    at += headBytes + content.length
  }
}

function batchAt(bytes: Buffer, at: number): Buffer | undefined {
  if (at + headBytes > bytes.length || bytes.readUInt32BE(at) !== magic) return undefined
  const end = at + headBytes + bytes.readUInt32BE(at + 4)
  if (end > bytes.length) return undefined
  const content = bytes.subarray(at + headBytes, end)
  return crc32(content) === bytes.readUInt32BE(at + 8) ? content : undefined
}

function hasBatchAfter(bytes: Buffer, start: number): boolean {
  const mark = Buffer.alloc(4)
  mark.writeUInt32BE(magic)
  for (let at = bytes.indexOf(mark, start); at >= 0; at = bytes.indexOf(mark, at + 1))
    if (batchAt(bytes, at) !== undefined) return true
  return false
}
