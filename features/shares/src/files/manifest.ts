// The list of files, folders and links with which a transfer begins. The receiver makes nothing else.

import { createHash } from 'node:crypto'
import { matching } from '@myelin/base/check'
import { printable } from '@myelin/command'
import { checks, type Schema } from '@myelin/wire'
import { ShareError } from '../errors.ts'
import { blockBytes, entriesMax, nameBytesMax, pathBytesMax, pathsBytesMax } from '../limits.ts'
import type { Link } from '../link.ts'
import { readLine } from '../protocol.ts'
import { linkFaultOf } from './link-rules.ts'
import { WriteBatch } from './write-batch.ts'

export interface Entry {
  /** Names with slashes between them. A folder comes before what it holds. */
  readonly path: string
  /** Undefined for a folder or a link. */
  readonly bytes?: number | undefined
  readonly isProgram?: boolean | undefined
  /** The permission bits. Windows sends none. */
  readonly mode?: number | undefined
  /** Set for a symbolic link. */
  readonly target?: string | undefined
}

export interface Manifest {
  /** The same for each attempt to send one path. */
  readonly source: string
  /** Differs if a file has changed since. */
  readonly version: string
  readonly entries: readonly Entry[]
}

export const digestCheck = matching(/^[0-9a-f]{64}$/, '64 hexadecimal digits')

/** A link has its path in `link`. */
type EntryLine = Partial<Entry> & { readonly link?: string }

const pathText = checks.optional(checks.text(pathBytesMax))
const entrySchema: Schema<EntryLine> = {
  path: pathText,
  link: pathText,
  target: pathText,
  bytes: checks.optional(checks.count),
  isProgram: checks.optional(checks.flag),
  mode: checks.optional(checks.count),
}

export function digestOf(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex')
}

export function filesOf<One extends Entry>(entries: readonly One[]): (One & { bytes: number })[] {
  return entries.filter((entry): entry is One & { bytes: number } => entry.bytes !== undefined)
}

export function isFolder({ bytes, target }: Entry): boolean {
  return bytes === undefined && target === undefined
}

export function linksOf(entries: readonly Entry[]): (Entry & { target: string })[] {
  return entries.filter((entry): entry is Entry & { target: string } => entry.target !== undefined)
}

export function bytesOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, { bytes = 0 }) => sum + bytes, 0)
}

/** What a file or folder counts for the quota. */
export function spaceOf(bytes = 0): number {
  return Math.max(1, Math.ceil(bytes / blockBytes)) * blockBytes
}

export async function writeManifest(link: Link, manifest: Manifest): Promise<void> {
  const { source, version, entries } = manifest
  const batch = new WriteBatch(link)
  await batch.add({ source, version, count: entries.length })
  for (const { path, bytes, isProgram, mode, target } of entries)
    await batch.add(
      target === undefined ? { path, bytes, isProgram, mode } : { link: path, target },
    )
  await batch.flush()
}

export async function readManifest(link: Link): Promise<Manifest> {
  const { count, ...head } = await readLine<{ source: string; version: string; count: number }>(
    link,
    { source: digestCheck, version: digestCheck, count: checks.count },
  )
  if (count === 0 || count > entriesMax) throw tooManyEntries()
  const check = pathCheck(process.platform)
  const entries: Entry[] = []
  while (entries.length < count) entries.push(check(entryOf(await readLine(link, entrySchema))))
  const fault = linkFaultOf(entries)
  if (fault !== undefined) throw cannotTake(fault.entry.path, fault.why)
  return { ...head, entries }
}

function entryOf({ path, bytes, isProgram, mode, link, target }: EntryLine): Entry {
  if (path !== undefined && (link ?? target) === undefined) return { path, bytes, isProgram, mode }
  if (link !== undefined && target !== undefined && (path ?? bytes) === undefined)
    return { path: link, target }
  throw new ShareError('SHARE_PROTOCOL', 'an entry must have either a path, or a link and a target')
}

function cannotTake(path: string, why: string): ShareError {
  return new ShareError('SHARE_INPUT', `the receiver cannot take "${printable(path)}": ${why}`)
}

export function tooManyEntries(): ShareError {
  const bound = `1 to ${entriesMax} files and folders, with ${pathsBytesMax} bytes of paths`
  return new ShareError('SHARE_INPUT', `a transfer can have ${bound}; send an archive`)
}

/** Returns the check for the entries of one transfer, in their order. It throws `SHARE_INPUT`. */
export function pathCheck(system: string): (entry: Entry) => Entry {
  const [taken, folders] = [new Set<string>(), new Set<string>()]
  let pathsBytes = 0
  return (entry) => {
    const { path, target } = entry
    pathsBytes += Buffer.byteLength(path + (target ?? ''))
    if (pathsBytes > pathsBytesMax) throw tooManyEntries()
    const slash = path.lastIndexOf('/')
    const name = path.slice(slash + 1)
    const folded = system === 'linux' ? path : path.normalize('NFC').toLowerCase()
    const refuse = (why: string): ShareError => cannotTake(path, why)
    if (slash < 0 ? taken.size > 0 : !folders.has(path.slice(0, slash)))
      throw refuse('it is in no folder of the transfer')
    if (!isName(name, system)) throw refuse('its system does not allow that name')
    if (taken.has(folded)) throw refuse('its system takes that name for an earlier one')
    // Windows needs a privilege for links, and resolves them by other rules.
    if (target !== undefined && system === 'win32')
      throw refuse('it makes no links on Windows; use --links follow or --links skip')
    taken.add(folded)
    if (isFolder(entry)) folders.add(path)
    return entry
  }
}

function isName(name: string, system: string): boolean {
  if (/^\.{0,2}$|\0/.test(name) || Buffer.byteLength(name) > nameBytesMax) return false
  const onWindows = /[\\:*?"<>|\p{Cc}]|[. ]$|^(?:con|prn|aux|nul|(?:com|lpt)[\d¹²³]) *(?:\.|$)/iu
  return system !== 'win32' || !onWindows.test(name)
}

/** The content of `SHA256SUMS`, and the checksum of the whole transfer. Without digests, only its length is right. */
export function checksumsOf(
  entries: readonly Entry[],
  digests: readonly string[] = [],
): { list: Buffer; sha256: string } {
  const lines = filesOf(entries).map(({ path }, at) =>
    checksumLine(digests[at] ?? '0'.repeat(64), path),
  )
  const list = Buffer.from(lines.join(''))
  const own = entries.length === 1 ? digests[0] : undefined
  return { list, sha256: own ?? createHash('sha256').update(list).digest('hex') }
}

/** As `sha256sum` of GNU writes it. */
function checksumLine(digest: string, path: string): string {
  const escaped = path.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('\r', '\\r')
  return `${escaped === path ? '' : '\\'}${digest}  ${path === '-' ? './-' : escaped}\n`
}
