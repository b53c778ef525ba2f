// Lists what a sender has named.

import { isUtf8 } from 'node:buffer'
import {
  type BigIntStats,
  lstatSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  statSync,
} from 'node:fs'
import { basename, dirname, isAbsolute, join, sep } from 'node:path'
import { printableReason } from '@myelin/command'
import {
  doubtfulFolders,
  type FileSecret,
  SecretFiles,
  type SecretOwner,
  secretAfterStart,
} from '@myelin/command/secret-files'
import { ShareError } from '../errors.ts'
import { entriesMax, pathBytesMax } from '../limits.ts'
import { type Excluded, Exclusions } from './exclusions.ts'
import { linkFaultOf } from './link-rules.ts'
import { digestOf, type Entry, type Manifest, tooManyEntries } from './manifest.ts'
import { pace } from './pace.ts'

export interface SourceTerms {
  /** Absolute. */
  readonly path: string
  /** What happens to symbolic links within a folder. By default they are refused. */
  readonly links?: 'keep' | 'follow' | 'skip' | undefined
  /** Patterns like those of a .gitignore in the folder. */
  readonly exclude?: readonly string[] | undefined
  /** Only the home of the sending agent is left out. */
  readonly allowsSecrets?: boolean | undefined
  readonly owner?: SecretOwner | undefined
  readonly signal: AbortSignal
}

export interface SourceEntry extends Entry {
  readonly local: string
  readonly stamp: string
}

export interface Skipped {
  readonly path: string
  readonly reason: string
  /** Whether it is the user's own data, without which the transfer has not succeeded. */
  readonly isMissing?: boolean
  /** Whether it is a secret of Myelin that `allowsSecrets` would send. */
  readonly isSecret?: boolean
}

export interface Source extends Manifest {
  readonly entries: readonly SourceEntry[]
  readonly skipped: readonly Skipped[]
  readonly excluded: readonly Excluded[]
}

type Omission = Omit<Skipped, 'path'>

/** Something that has been named, but not yet looked at. */
interface Place {
  readonly local: string
  /** Within the transfer. */
  readonly path: string
  /** Without links before its last name. */
  readonly direct: string
  /** The identities of the folders that hold it. */
  readonly above: readonly string[]
}

const exact = { bigint: true } as const
const linkAdvice = 'leave it out with --exclude, or use --links follow or --links skip'
const secretAdvice = 'to send it all the same, add --allow-secrets'

export async function listSource(terms: SourceTerms): Promise<Source> {
  const { path: top } = terms
  const listing = new Listing(terms)
  await listing.add({ local: top, path: basename(top), direct: top, above: [] })
  const { found, skipped, exclusions } = listing
  const entries = found.filter(({ path, local, secret }) => {
    const held = secret?.()
    if (held === undefined) return true
    const reason = `it holds ${held.what}`
    if (local === top) refuseToSend(top, `${reason}; ${secretAdvice}`)
    skipped.push({ path, reason, ...(held.isOwnFile ? { isSecret: true } : { isMissing: true }) })
    return false
  })
  const fault = linkFaultOf(entries)
  if (fault !== undefined) refuseToSend(fault.entry.local, `${fault.why}; ${linkAdvice}`)
  const version = digestOf(entries.map(({ stamp }) => stamp))
  return { source: digestOf(top), version, entries, skipped, excluded: exclusions.summary }
}

/** A program can set the time of modification back, but not that of the change. */
export function stampOf({ size, mtimeNs, ctimeNs }: BigIntStats): string {
  return `${size} ${mtimeNs} ${ctimeNs}`
}

class Listing {
  readonly found: (SourceEntry & { readonly secret?: () => FileSecret | undefined })[] = []
  readonly skipped: Skipped[] = []
  readonly exclusions: Exclusions
  readonly #terms: SourceTerms
  readonly #secrets: SecretFiles
  readonly #pause = pace()

  constructor(terms: SourceTerms) {
    this.#terms = terms
    this.#secrets = new SecretFiles(terms.owner, { allowsEncryptedBackups: true })
    this.exclusions = new Exclusions(terms.exclude ?? [])
  }

  async add(place: Place): Promise<void> {
    const { local } = place
    try {
      const left = await this.#take(place)
      if (left === undefined) return
      const { reason, isMissing, isSecret } = left
      if (place.above.length === 0)
        refuseToSend(local, isMissing || isSecret ? `${reason}; ${secretAdvice}` : reason)
      this.skipped.push({ path: place.path, ...left })
    } catch (error) {
      this.#terms.signal.throwIfAborted()
      if (error instanceof ShareError) throw error
      if (local.includes('\ufffd')) refuseToSend(local, 'its name is not UTF-8; rename it')
      refuseToSend(local, `it cannot be read (${Object(error).code})`)
    }
  }

  /** Returns why it is left out. */
  async #take(place: Place): Promise<Omission | undefined> {
    const { local, path, direct, above } = place
    const { links } = this.#terms
    if (this.found.length + this.skipped.length >= entriesMax) throw tooManyEntries()
    const own = lstatSync(local, exact)
    const isTop = above.length === 0
    const isFollowed = isTop || (own.isSymbolicLink() && links === 'follow')
    if (own.isSymbolicLink() && !isFollowed) return this.#takeLink(place)
    const stats = isFollowed ? statSync(local, exact) : own
    const real = isFollowed ? realpathSync.native(local) : direct
    const secretFolder = this.#inSecretFolder(stats.isFile() ? dirname(real) : real)
    if (secretFolder !== undefined) return secretFolder
    // The modes of Windows do not say who can read.
    const mode = process.platform === 'win32' ? undefined : Number(stats.mode & 0o777n)
    if (stats.isFile()) {
      const [bytes, isProgram] = [Number(stats.size), (stats.mode & 0o100n) !== 0n]
      const secret = await this.#search(real, bytes)
      this.found.push({ path, bytes, isProgram, mode, local, stamp: stampOf(stats), secret })
      return undefined
    }
    if (!stats.isDirectory()) return { reason: 'it is neither a file nor a folder' }
    const id = `${stats.dev} ${stats.ino}`
    if (above.includes(id)) refuseToSend(local, 'it is a link to a folder that holds it')
    this.found.push({ path, mode, local, stamp: '' })
    await this.#addContent({ local, path, direct: real, above: [...above, id] })
    return undefined
  }

  /** Throws if the file cannot be read. */
  async #search(path: string, bytes: number): Promise<() => FileSecret | undefined> {
    const { allowsSecrets, signal } = this.#terms
    const inStart = this.#secrets.ofFile(path)
    if (allowsSecrets) return () => undefined
    const what = await secretAfterStart({ path, bytes }, signal)
    return () => inStart() ?? (what === undefined ? undefined : { what, isOwnFile: false })
  }

  async #addContent({ local, path, direct, above }: Place): Promise<void> {
    for (const name of readdirSync(local).sort()) {
      await this.#pause()
      this.#terms.signal.throwIfAborted()
      const inner = { local: join(local, name), path: `${path}/${name}` }
      if (!this.exclusions.take(inner.path, () => this.#isFolder(inner.local)))
        await this.add({ ...inner, direct: join(direct, name), above })
    }
  }

  #takeLink({ local, path }: Place): Omission | undefined {
    const { links } = this.#terms
    if (links === 'keep') {
      this.found.push({ path, target: targetOf(local), local, stamp: '' })
      return undefined
    }
    // A link that leads nowhere has no real path.
    const real = orNothing(() => realpathSync.native(local))
    const secret = real === undefined ? undefined : this.#inSecretFolder(real)
    if (links === 'skip') return { reason: secret?.reason ?? 'it is a link' }
    const advice = 'add --links keep, --links follow or --links skip'
    return secret ?? refuseToSend(local, `it is a link; ${advice}`)
  }

  #inSecretFolder(real: string): Omission | undefined {
    const isOwn = this.#secrets.isInOwnHome(real)
    if (this.#terms.allowsSecrets && !isOwn) return undefined
    const folder = this.#secrets.ofFolder(real)
    if (folder === undefined) return undefined
    const reason = `it belongs to ${folder}, which has secrets`
    if (isOwn) return { reason }
    const isDoubtful = Object.values<string>(doubtfulFolders).includes(folder)
    return isDoubtful ? { reason, isMissing: true } : { reason, isSecret: true }
  }

  #isFolder(local: string): boolean {
    const look = this.#terms.links === 'follow' ? statSync : lstatSync
    return orNothing(() => look(local).isDirectory()) ?? false
  }
}

function targetOf(local: string): string {
  const bytes = readlinkSync(local, 'buffer')
  const target = bytes.toString()
  if (!isUtf8(bytes) || bytes.length > pathBytesMax)
    refuseToSend(local, `it is a link whose target is too long or not UTF-8; ${linkAdvice}`)
  if (isAbsolute(target)) refuseToSend(local, `it is a link to an absolute path; ${linkAdvice}`)
  return target.replaceAll(sep, '/')
}

function orNothing<Value>(look: () => Value): Value | undefined {
  try {
    return look()
  } catch {
    return undefined
  }
}

function refuseToSend(local: string, why: string): never {
  throw new ShareError('SHARE_INPUT', `cannot send ${printableReason(local)}: ${why}`)
}
