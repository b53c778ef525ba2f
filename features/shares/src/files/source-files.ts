// Lists what a sender has named.

import type { BigIntStats } from 'node:fs'
import { lstat, readdir, realpath, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { printableReason } from '@myelin/command'
import { SecretFiles, type SecretOwner, secretAfterStart } from '@myelin/command/secret-files'
import { ShareError } from '../errors.ts'
import { entriesMax } from '../limits.ts'
import { digestOf, type Entry, type Manifest, tooManyEntries } from './manifest.ts'

export interface SourceTerms {
  /** Absolute. */
  readonly path: string
  /** What happens to symbolic links within a folder. By default they are refused. */
  readonly links?: 'follow' | 'skip' | undefined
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
}

const exact = { bigint: true } as const

export async function listSource({
  path: top,
  links,
  owner,
  signal,
}: SourceTerms): Promise<Source> {
  const secrets = new SecretFiles(owner)
  const found: (SourceEntry & { readonly secret?: () => string | undefined })[] = []
  const skipped: Source['skipped'][number][] = []
  const search = async (path: string, bytes: number) => {
    const inStart = secrets.ofFile(path)
    const inRest = await secretAfterStart({ path, bytes }, signal)
    return () => inStart() ?? inRest
  }
  const add = async (local: string, path: string, above: readonly string[]): Promise<unknown> => {
    signal.throwIfAborted()
    const refuse = (why: string) => refuseToSend(local, why)
    const unreadable = (error: unknown) =>
      refuse(
        local.includes('\ufffd')
          ? 'its name is not UTF-8; rename it'
          : `it cannot be read (${Object(error).code})`,
      )
    const skip = (reason: string) =>
      local === top ? refuse(reason) : skipped.push({ path, reason })
    const look = local === top || links === 'follow' ? stat(local, exact) : lstat(local, exact)
    const stats = await look.catch(unreadable)
    if (found.length + skipped.length >= entriesMax) throw tooManyEntries()
    // A link that leads nowhere has no real path.
    const real = await realpath(local).catch((error) =>
      stats.isSymbolicLink() ? local : unreadable(error),
    )
    const folder = secrets.ofFolder(stats.isFile() ? dirname(real) : real)
    if (folder !== undefined) return skip(`it belongs to ${folder}, which has secrets`)
    // The modes of Windows do not say who can read.
    const mode = process.platform === 'win32' ? undefined : Number(stats.mode & 0o777n)
    if (stats.isFile()) {
      const [bytes, isProgram] = [Number(stats.size), (stats.mode & 0o100n) !== 0n]
      const secret = await search(real, bytes).catch((error) => {
        signal.throwIfAborted()
        return unreadable(error)
      })
      return found.push({ path, bytes, isProgram, mode, local, stamp: stampOf(stats), secret })
    }
    if (stats.isSymbolicLink())
      return links
        ? skip('it is a link')
        : refuse('it is a link; add --links follow or --links skip')
    if (!stats.isDirectory()) return skip('it is neither a file nor a folder')
    const id = identityOf(stats)
    if (above.includes(id)) refuse('it is a link to a folder that holds it')
    found.push({ path, mode, local, stamp: '' })
    for (const name of (await readdir(local).catch(unreadable)).sort())
      await add(join(local, name), `${path}/${name}`, [...above, id])
    return undefined
  }
  await add(top, basename(top), [])
  const entries = found.filter(({ path, local, secret }) => {
    const what = secret?.()
    if (what === undefined) return true
    if (local === top) refuseToSend(top, `it holds ${what}`)
    skipped.push({ path, reason: `it holds ${what}` })
    return false
  })
  const version = digestOf(entries.map(({ stamp }) => stamp))
  return { source: digestOf(top), version, entries, skipped }
}

/** A program can set the time of modification back, but not that of the change. */
export function stampOf({ size, mtimeNs, ctimeNs }: BigIntStats): string {
  return `${size} ${mtimeNs} ${ctimeNs}`
}

function refuseToSend(local: string, why: string): never {
  throw new ShareError('SHARE_INPUT', `cannot send ${printableReason(local)}: ${why}`)
}

function identityOf({ dev, ino }: BigIntStats): string {
  return `${dev} ${ino}`
}
