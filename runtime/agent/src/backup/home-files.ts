// Lists the files of a home while its agent creates and deletes them.

import { open, readdir, realpath, stat } from 'node:fs/promises'
import { join } from 'node:path'

/** Files that belong to one process or one moment. */
const passing =
  /\.lock$|-wal$|-shm$|-journal$|-place$|\.(?:db|sqlite3?)-(?:created|damaged)$|\.tmp$|^myelin-\w+-token$|^door\.key$/
/** What a backup or a restore is still writing; see new-folder.ts. */
const unfinished = /\.partial-.*-\d+-\w+$/
export const databaseName = /\.(?:db|sqlite3?)$/
const databaseHeader = 'SQLite format 3\0'

const isLasting = (name: string): boolean => !passing.test(name)

interface Listing {
  isListed?(name: string): boolean
  readonly above?: readonly string[]
}

/** Returns paths with slashes. Links are followed, because a store may have been moved to another disk. */
export async function namesIn(
  folder: string,
  { isListed = isLasting, above = [] }: Listing = {},
): Promise<string[]> {
  const real = await realpath(folder)
  if (above.includes(real)) return []
  const names: string[] = []
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const { name } = entry
    const path = join(folder, name)
    const found = entry.isSymbolicLink() ? await unlessGone(stat(path)) : entry
    if (found?.isFile() && isListed(name)) names.push(name)
    if (!found?.isDirectory() || unfinished.test(name)) continue
    for (const inner of (await unlessGone(namesIn(path, { isListed, above: [...above, real] }))) ??
      [])
      names.push(`${name}/${inner}`)
  }
  return names
}

/**
 * A database that may be open is recognised without opening it: closing a file ends all locks that
 * this process has on it, also those of SQLite.
 */
export async function isDatabase(path: string): Promise<boolean> {
  if (databaseName.test(path) || (await unlessGone(stat(`${path}-shm`)))) return true
  await using file = await open(path, 'r')
  const { buffer } = await file.read(Buffer.alloc(databaseHeader.length))
  return buffer.toString('latin1') === databaseHeader
}

/** Resolves with undefined if the file does not exist. */
export function unlessGone<Value>(work: Promise<Value>): Promise<Value | undefined> {
  return work.catch((error: NodeJS.ErrnoException) =>
    error.code === 'ENOENT' ? undefined : Promise.reject(error),
  )
}
