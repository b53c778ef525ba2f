// Looks at a database from outside its store, also on a disk that is full or read-only.

import { existsSync, statSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { pathToFileURL } from 'node:url'
import { damage, faultKindOf } from './faults.ts'
import { databaseBusyMs } from './limits.ts'
import { requireStored, requireWholePages, wasCreated } from './store-files.ts'
import { verifyTrees, verifyValues } from './verify.ts'

/** Opens a database so that SQLite writes nothing, and leaves no file beside it. */
export function connectForReading(path: string): DatabaseSync {
  const connect = (parameters: Record<string, string>, pragma = ''): DatabaseSync => {
    const url = pathToFileURL(path)
    url.search = new URLSearchParams(parameters).toString()
    using undo = new DisposableStack()
    const sqlite = undo.use(new DatabaseSync(url, { timeout: databaseBusyMs, readOnly: true }))
    sqlite.exec(`${pragma} PRAGMA user_version`)
    undo.move()
    return sqlite
  }
  if (!existsSync(`${path}-wal`)) return connect({ immutable: '1' })
  try {
    return connect({})
  } catch (error) {
    if (faultKindOf(error) === 'damaged' || faultKindOf(error) === 'in-use') throw error
    // The index of the log cannot be written, so no process writes (https://www.sqlite.org/wal.html §8).
    const vfs = process.platform === 'win32' ? 'win32-none' : 'unix-none'
    return connect({ vfs }, 'PRAGMA locking_mode = EXCLUSIVE;')
  }
}

/** Reads all of a database, and says what is damaged. It skips one that its process lets nobody read. */
export function findDamage(path: string): string | undefined {
  const stamp = () => statSync(path, { throwIfNoEntry: false })?.mtimeMs
  const [before, isAtRest] = [stamp(), !existsSync(`${path}-wal`)]
  try {
    requireStored(path)
    if (before === undefined) return undefined
    using sqlite = connectForReading(path)
    const pragma = (name: string) => Number(sqlite.prepare(`PRAGMA ${name}`).get()?.[name])
    // A file of a user may have a column `checksum` that means something else.
    const isOurs = wasCreated(path)
    if (isOurs && pragma('user_version') === 0) throw damage('the file has no tables')
    requireWholePages(path, pragma('page_size'))
    verifyTrees(sqlite, 'integrity')
    if (isOurs) verifyValues(sqlite)
    return undefined
  } catch (error) {
    if (faultKindOf(error) !== 'damaged') return undefined
    // A process has opened and changed it meanwhile.
    return isAtRest && stamp() !== before ? findDamage(path) : (error as Error).message
  }
}

/** Whether a connection has a database open. */
export function isInUse(path: string): boolean {
  if (!existsSync(`${path}-wal`) || !statSync(path, { throwIfNoEntry: false })?.size) return false
  try {
    using sqlite = new DatabaseSync(path)
    sqlite.exec('PRAGMA locking_mode = EXCLUSIVE; PRAGMA user_version')
    return false
  } catch (error) {
    return faultKindOf(error) === 'in-use'
  }
}
