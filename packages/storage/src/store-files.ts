// The files beside a database. One says that it was created, so that an emptied or deleted one is not taken for new.

import { existsSync, statSync } from 'node:fs'
import { basename } from 'node:path'
import { damage } from './faults.ts'

export const createdEnding = '-created'
/** The database as it was before its last repair. It stays until its owner deletes it. */
export const damagedEnding = '-damaged'

/** Of all files that belong to a database, apart from its lock. */
export const databaseEndings: readonly string[] = [
  ...['', '-wal', '-shm', '-journal', createdEnding],
  ...[damagedEnding, `${damagedEnding}-wal`],
]

/** Pages have a multiple of this size. */
const pageBytesMin = 512

export function wasCreated(path: string): boolean {
  return existsSync(path + createdEnding)
}

/** Whether there is a database to open, also one that is gone, whose opening says so. */
export function isStored(path: string): boolean {
  return existsSync(path) || wasCreated(path)
}

/** Throws if a database that was created is gone or empty. It does not open the file, which would end locks on it. */
export function requireStored(path: string): void {
  const size = statSync(path, { throwIfNoEntry: false })?.size
  if ((size ?? 0) >= pageBytesMin || !wasCreated(path)) return
  throw damage(
    size === undefined
      ? `the file is gone, though ${basename(path)}${createdEnding} is there`
      : 'the file has been emptied',
  )
}

/** SQLite notices missing pages, but reads zeros for the rest of one. */
export function requireWholePages(path: string, pageBytes: number): void {
  // A checkpoint on a full disk may write a part of a page, which the log still has.
  const hasLog = (statSync(`${path}-wal`, { throwIfNoEntry: false })?.size ?? 0) > 0
  if (!hasLog && statSync(path).size % pageBytes !== 0) throw damage('the file has been cut off')
}
