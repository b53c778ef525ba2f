// One attempt to send a file or folder. It goes on where the receiver says that an earlier one has ended.

import { createHash, hash } from 'node:crypto'
import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { printableReason } from '@myelin/command'
import { checks } from '@myelin/wire'
import { ShareError } from '../errors.ts'
import { batchBytes, nameBytesMax } from '../limits.ts'
import type { Link } from '../link.ts'
import { readLine, writeLine } from '../protocol.ts'
import { chunksOf } from './file-chunks.ts'
import { bytesOf, checksumsOf, digestCheck, filesOf, linksOf, writeManifest } from './manifest.ts'
import { pace } from './pace.ts'
import { type Source, type SourceEntry, stampOf } from './source-files.ts'
import { WriteBatch } from './write-batch.ts'

export interface Progress {
  /** `checking` while both sides read the part of one file that has arrived before. */
  readonly event: 'checking' | 'sending'
  readonly doneBytes: number
  readonly bytes: number
}

export interface Sent {
  readonly event: 'sent'
  /** The name of the transfer's folder at the receiver. */
  readonly folder: string
  readonly files: number
  /** Set if symbolic links have arrived as such. */
  readonly links?: number
  readonly bytes: number
  /** What the receiver had from earlier attempts. */
  readonly resumedBytes: number
  /** Of the file, or for a folder of the list of all checksums. */
  readonly sha256: string
}

/** The receiver has the files before the one with this number, and that one up to the offset. */
export interface Position {
  readonly file: number
  readonly offset: number
}

export async function sendFiles(
  link: Link,
  source: Source,
  report: (progress: Progress) => void,
): Promise<Sent> {
  const files = filesOf(source.entries)
  const bytes = bytesOf(files)
  const start = await withAnswer(
    writeManifest(link, source),
    readLine<Position>(link, {
      file: checks.count,
      offset: checks.count,
    }),
  )
  if (start.file > files.length || start.offset > (files[start.file]?.bytes ?? 0))
    throw new ShareError('SHARE_PROTOCOL', 'the receiver claims more than there is')
  let doneBytes = bytesOf(files.slice(0, start.file))
  const resumedBytes = doneBytes + start.offset
  const advance = (event: Progress['event'], count: number) => {
    doneBytes += count
    report({ event, doneBytes, bytes })
  }
  const digests: string[] = []
  const sendAll = async () => {
    advance(start.offset > 0 ? 'checking' : 'sending', 0)
    const [batch, pause] = [new WriteBatch(link), pace()]
    for (const [at, file] of files.slice(start.file).entries()) {
      const offset = at === 0 ? start.offset : 0
      if (offset === 0 && file.bytes <= batchBytes) {
        const content = contentOf(file)
        const sha256 = hash('sha256', content)
        digests.push(sha256)
        await batch.add({ sha256 }, content)
        advance('sending', file.bytes)
      } else {
        await batch.flush()
        digests.push(await sendFile(link, file, offset, advance))
      }
      await pause()
      link.signal.throwIfAborted()
    }
    await batch.flush()
  }
  const receipt = await withAnswer(
    sendAll(),
    readLine<Pick<Sent, 'folder' | 'sha256'>>(link, {
      folder: checks.text(nameBytesMax),
      sha256: digestCheck,
    }),
  )
  if (start.file === 0 && receipt.sha256 !== checksumsOf(source.entries, digests).sha256)
    throw new ShareError('SHARE_PROTOCOL', 'the receiver confirms another checksum')
  // Until the receiver has this, it answers another attempt with the same receipt.
  await writeLine(link, {})
    .then(() => link.reader.read())
    .catch(() => {})
  const links = linksOf(source.entries).length
  return {
    event: 'sent',
    ...receipt,
    files: files.length,
    ...(links > 0 && { links }),
    bytes,
    resumedBytes,
  }
}

/** A receiver that refuses stops reading, and its reason is worth more than the error of the write. */
async function withAnswer<Answer>(
  writing: Promise<void>,
  answer: Promise<Answer>,
): Promise<Answer> {
  const written = writing.catch(async (error: unknown) => {
    if (/^SESSION_/.test(Object(error).code)) await answer
    throw error
  })
  return (await Promise.all([answer, written]))[0]
}

function contentOf({ local, bytes = 0, stamp }: SourceEntry): Buffer {
  // A pipe that has taken the place of the file must not block the agent.
  const fd = openSync(local, constants.O_RDONLY | constants.O_NONBLOCK)
  try {
    const content = Buffer.allocUnsafe(bytes)
    const isSame = (): boolean => stampOf(fstatSync(fd, { bigint: true })) === stamp
    if (!isSame()) throw changed(local)
    for (let at = 0, count = 0; at < bytes; at += count) {
      count = readSync(fd, content, at, bytes - at, at)
      if (count === 0) throw changed(local)
    }
    if (!isSame()) throw changed(local)
    return content
  } finally {
    closeSync(fd)
  }
}

function changed(local: string): ShareError {
  const problem = `${printableReason(local)} has changed during the transfer`
  return new ShareError('SHARE_INPUT', `${problem}; send it again when it is complete`)
}

async function sendFile(
  link: Link,
  { local, bytes = 0, stamp }: SourceEntry,
  offset: number,
  advance: (event: Progress['event'], count: number) => void,
): Promise<string> {
  await using file = await open(local)
  const hashing = createHash('sha256')
  let count = 0
  const requireSame = async (isWhole: boolean) => {
    if (!isWhole || stampOf(await file.stat({ bigint: true })) !== stamp) throw changed(local)
  }
  await requireSame(true)
  for await (const chunk of chunksOf(file, 0, bytes)) {
    const known = Math.max(0, offset - count)
    hashing.update(chunk)
    count += chunk.length
    link.signal.throwIfAborted()
    if (known < chunk.length) await link.write(chunk.subarray(known))
    advance(known < chunk.length ? 'sending' : 'checking', chunk.length)
  }
  await requireSame(count === bytes)
  const sha256 = hashing.digest('hex')
  await writeLine(link, { sha256 })
  return sha256
}
