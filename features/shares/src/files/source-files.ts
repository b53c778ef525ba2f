// Lists what a sender has named.

import type { BigIntStats } from 'node:fs'
import { access, constants, lstat, readdir, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { printableReason } from '@myelin/command'
import { ShareError } from '../errors.ts'
import { entriesMax } from '../limits.ts'
import { holds } from '../real-paths.ts'
import { digestOf, type Entry, type Manifest, tooManyEntries } from './manifest.ts'

export interface SourceTerms {
  /** Absolute. */
  readonly path: string
  /** What happens to symbolic links within a folder. By default they are refused. */
  readonly links?: 'follow' | 'skip' | undefined
  /** The home of the sending agent, which holds its keys. */
  readonly home?: string | undefined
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

export async function listSource({ path: top, links, home, signal }: SourceTerms): Promise<Source> {
  const entries: SourceEntry[] = []
  const skipped: Source['skipped'][number][] = []
  const add = async (local: string, path: string, above: readonly string[]): Promise<unknown> => {
    signal.throwIfAborted()
    const refuse = (why: string): never => {
      throw new ShareError('SHARE_INPUT', `cannot send ${printableReason(local)}: ${why}`)
    }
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
    if (entries.length + skipped.length >= entriesMax) throw tooManyEntries()
    if (holds(home, local)) return skip("it belongs to the agent's home, which has its keys")
    if (stats.isFile()) {
      await access(local, constants.R_OK).catch(unreadable)
      const [bytes, isProgram] = [Number(stats.size), (stats.mode & 0o100n) !== 0n]
      return entries.push({ path, bytes, isProgram, local, stamp: stampOf(stats) })
    }
    if (stats.isSymbolicLink())
      return links
        ? skip('it is a link')
        : refuse('it is a link; add --links follow or --links skip')
    if (!stats.isDirectory()) return skip('it is neither a file nor a folder')
    const id = identityOf(stats)
    if (above.includes(id)) refuse('it is a link to a folder that holds it')
    entries.push({ path, local, stamp: '' })
    for (const name of (await readdir(local).catch(unreadable)).sort())
      await add(join(local, name), `${path}/${name}`, [...above, id])
    return undefined
  }
  await add(top, basename(top), [])
  const version = digestOf(entries.map(({ stamp }) => stamp))
  return { source: digestOf(top), version, entries, skipped }
}

/** A program can set the time of modification back, but not that of the change. */
export function stampOf({ size, mtimeNs, ctimeNs }: BigIntStats): string {
  return `${size} ${mtimeNs} ${ctimeNs}`
}

function identityOf({ dev, ino }: BigIntStats): string {
  return `${dev} ${ino}`
}
