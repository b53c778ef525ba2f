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
import { SecretFiles, type SecretOwner, secretAfterStart } from '@myelin/command/secret-files'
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
  readonly owner?: SecretOwner | undefined
  readonly signal: AbortSignal
}

export interface SourceEntry extends Entry {
  readonly local: string
  readonly stamp: string
}

export interface Source extends Manifest {
  readonly entries: readonly SourceEntry[]
  readonly skipped: readonly { readonly path: string; readonly reason: string }[]
  readonly excluded: readonly Excluded[]
}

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

export async function listSource(terms: SourceTerms): Promise<Source> {
  const { path: top } = terms
  const listing = new Listing(terms)
  await listing.add({ local: top, path: basename(top), direct: top, above: [] })
  const { found, skipped, exclusions } = listing
  const entries = found.filter(({ path, local, secret }) => {
    const what = secret?.()
    if (what === undefined) return true
    if (local === top) refuseToSend(top, `it holds ${what}`)
    skipped.push({ path, reason: `it holds ${what}` })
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
  readonly found: (SourceEntry & { readonly secret?: () => string | undefined })[] = []
  readonly skipped: Source['skipped'][number][] = []
  readonly exclusions: Exclusions
  readonly #terms: SourceTerms
  readonly #secrets: SecretFiles
  readonly #pause = pace()

  constructor(terms: SourceTerms) {
    this.#terms = terms
    this.#secrets = new SecretFiles(terms.owner)
    this.exclusions = new Exclusions(terms.exclude ?? [])
  }

  async add(place: Place): Promise<void> {
    const { local } = place
    try {
      const reason = await this.#take(place)
      if (reason === undefined) return
      if (place.above.length === 0) refuseToSend(local, reason)
      this.skipped.push({ path: place.path, reason })
    } catch (error) {
      this.#terms.signal.throwIfAborted()
      if (error instanceof ShareError) throw error
      if (local.includes('\ufffd')) refuseToSend(local, 'its name is not UTF-8; rename it')
      refuseToSend(local, `it cannot be read (${Object(error).code})`)
    }
  }

  /** Returns why it is left out. */
  async #take(place: Place): Promise<string | undefined> {
    const { local, path, direct, above } = place
    const { links, signal } = this.#terms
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
      const inStart = this.#secrets.ofFile(real)
      const inRest = await secretAfterStart({ path: real, bytes }, signal)
      const secret = (): string | undefined => inStart() ?? inRest
      this.found.push({ path, bytes, isProgram, mode, local, stamp: stampOf(stats), secret })
      return undefined
    }
    if (!stats.isDirectory()) return 'it is neither a file nor a folder'
    const id = `${stats.dev} ${stats.ino}`
    if (above.includes(id)) refuseToSend(local, 'it is a link to a folder that holds it')
    this.found.push({ path, mode, local, stamp: '' })
    await this.#addContent({ local, path, direct: real, above: [...above, id] })
    return undefined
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

  #takeLink({ local, path }: Place): string | undefined {
    const { links } = this.#terms
    if (links === 'keep') {
      this.found.push({ path, target: targetOf(local), local, stamp: '' })
      return undefined
    }
    // A link that leads nowhere has no real path.
    const real = orNothing(() => realpathSync.native(local))
    const reason = (real && this.#inSecretFolder(real)) ?? (links && 'it is a link')
    const advice = 'add --links keep, --links follow or --links skip'
    return reason ?? refuseToSend(local, `it is a link; ${advice}`)
  }

  #inSecretFolder(real: string): string | undefined {
    const folder = this.#secrets.ofFolder(real)
    return folder && `it belongs to ${folder}, which has secrets`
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
