// One attempt to send a file or folder. It goes on where the receiver says that an earlier one has ended.

import { createHash } from 'node:crypto'
import { open } from 'node:fs/promises'
import { printableReason } from '@myelin/command'
import { checks } from '@myelin/wire'
import { ShareError } from '../errors.ts'
import { nameBytesMax } from '../limits.ts'
import type { Link } from '../link.ts'
import { readLine, writeLine } from '../protocol.ts'
import { chunksOf } from './file-chunks.ts'
import { bytesOf, checksumsOf, digestCheck, filesOf, writeManifest } from './manifest.ts'
import { isPrivate } from './modes.ts'
import { type Source, type SourceEntry, stampOf } from './source-files.ts'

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
  readonly bytes: number
  /** What the receiver had from earlier attempts. */
  readonly resumedBytes: number
  /** Of the file, or for a folder of the list of all checksums. */
  readonly sha256: string
  /** Set if the receiver has ignored the modes of private files or folders. */
  readonly warning?: string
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
    readLine<Position & { keepsModes?: boolean }>(link, {
      file: checks.count,
      offset: checks.count,
      keepsModes: checks.optional(checks.flag),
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
    for (const [at, file] of files.slice(start.file).entries())
      digests.push(await sendFile(link, file, at === 0 ? start.offset : 0, advance))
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
  const sent: Sent = { event: 'sent', ...receipt, files: files.length, bytes, resumedBytes }
  if (start.keepsModes || !source.entries.some(isPrivate)) return sent
  const problem =
    "the receiver's older Myelin ignores modes, so only the transfer's folder protects private files"
  return { ...sent, warning: `${problem}; run "chmod -R go=" on it before they are moved` }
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

async function sendFile(
  link: Link,
  { local, bytes = 0, stamp }: SourceEntry,
  offset: number,
  advance: (event: Progress['event'], count: number) => void,
): Promise<string> {
  await using file = await open(local)
  const hash = createHash('sha256')
  let count = 0
  const requireSame = async (isWhole: boolean) => {
    if (isWhole && stampOf(await file.stat({ bigint: true })) === stamp) return
    const problem = `${printableReason(local)} has changed during the transfer`
    throw new ShareError('SHARE_INPUT', `${problem}; send it again when it is complete`)
  }
  await requireSame(true)
  for await (const chunk of chunksOf(file, 0, bytes)) {
    const known = Math.max(0, offset - count)
    hash.update(chunk)
    count += chunk.length
    link.signal.throwIfAborted()
    if (known < chunk.length) await link.write(chunk.subarray(known))
    advance(known < chunk.length ? 'sending' : 'checking', chunk.length)
  }
  await requireSame(count === bytes)
  const sha256 = hash.digest('hex')
  await writeLine(link, { sha256 })
  return sha256
}
