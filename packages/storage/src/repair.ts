// Replaces a damaged database with one that has all that is readable. The damaged file stays beside it.

import {
  closeSync,
  copyFileSync,
  existsSync,
  openSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { dirname, resolve } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { makeDatabaseFile } from '@myelin/base/system'
import { hasRoom } from './database-place.ts'
import { faultKindOf, forgetDamage } from './faults.ts'
import { type Losses, salvage } from './salvage.ts'
import { createdEnding, damagedEnding } from './store-files.ts'
import { syncFile } from './sync-file.ts'

/** Has the incomplete tables of a repaired file, until its store has opened it. */
export const repairTable = 'repair'

/** `nothing` if the file does not even say which tables it has. */
export type Repair = Losses | 'nothing'

/** The databases that this process has opened, and whose damaged file may still be there. */
const repaired = new Set<string>()

/**
 * Nothing else may have the database open. It changes no file unless `accepts` returns true, and returns what it has
 * asked that.
 */
export function repairDatabase(path: string, accepts: (repair: Repair) => boolean): Repair {
  const [copy, next] = [`${path}.old.tmp`, `${path}.tmp`]
  const clear = () => {
    for (const file of [copy, next]) for (const end of ['', '-wal', '-shm']) remove(file + end)
  }
  clear()
  try {
    const repair = rebuild(path, copy, next)
    if (accepts(repair)) replace(path, repair === 'nothing' ? undefined : next)
    return repair
  } finally {
    clear()
  }
}

export function hasLosses(repair: Repair): boolean {
  return repair === 'nothing' || repair.incomplete.length + Object.keys(repair.damaged).length > 0
}

/** Call it after an erasure, because the file from before a repair still has what was erased. */
export function removeDamagedFile(path: string): void {
  for (const end of ['', '-wal']) remove(path + damagedEnding + end)
}

export function noteDamagedFile(path: string): void {
  if (existsSync(path + damagedEnding)) repaired.add(resolve(path))
}

/** The paths of the databases that were repaired, until their owner deletes the damaged file. */
export function repairedDatabases(): string[] {
  for (const path of repaired) if (!existsSync(path + damagedEnding)) repaired.delete(path)
  return [...repaired]
}

function rebuild(path: string, copy: string, next: string): Repair {
  if (!existsSync(path)) return 'nothing'
  const bytes = 2 * (sizeOf(path) + sizeOf(`${path}-wal`))
  if (!hasRoom(path, bytes)) {
    const message = `the repair of ${path} needs ${Math.ceil(bytes / 1e6)} MB of free space`
    throw Object.assign(new Error(message), { code: 'ENOSPC' })
  }
  copyFileSync(path, copy)
  if (existsSync(`${path}-wal`)) copyFileSync(`${path}-wal`, `${copy}-wal`)
  if (!restoreLength(copy)) return 'nothing'
  makeDatabaseFile(next)
  try {
    const losses = salvage(copy, next)
    using sqlite = new DatabaseSync(next)
    sqlite.exec(`CREATE TABLE IF NOT EXISTS ${repairTable} (incomplete TEXT)`)
    const note = sqlite.prepare(`INSERT INTO ${repairTable} VALUES (?)`)
    for (const table of losses.incomplete) note.run(table)
    return losses
  } catch (error) {
    if (faultKindOf(error) === 'damaged') return 'nothing'
    throw error
  }
}

/**
 * SQLite refuses a file that is shorter than its header says (https://www.sqlite.org/fileformat2.html §1.3), so
 * that gets pages of zeros. Returns false if it has no header.
 */
function restoreLength(path: string): boolean {
  const header = Buffer.alloc(100)
  const file = openSync(path, 'r')
  readSync(file, header)
  closeSync(file)
  const pageBytes = header.readUInt16BE(16) === 1 ? 65_536 : header.readUInt16BE(16)
  const { size } = statSync(path)
  if (pageBytes === 0 || size < pageBytes) return false
  truncateSync(path, size - (size % pageBytes))
  truncateSync(path, Math.max(statSync(path).size, header.readUInt32BE(28) * pageBytes))
  return true
}

/** After a crash in between, the database counts as gone, and never as new or as older than it is. */
function replace(path: string, next: string | undefined): void {
  if (next !== undefined) syncFile(next)
  writeFileSync(path + createdEnding, '', { mode: 0o600 })
  if (existsSync(path)) {
    remove(`${path}${damagedEnding}-wal`)
    renameSync(path, path + damagedEnding)
  }
  if (existsSync(`${path}-wal`)) renameSync(`${path}-wal`, `${path}${damagedEnding}-wal`)
  remove(`${path}-shm`)
  if (next === undefined) remove(path + createdEnding)
  else renameSync(next, path)
  syncFile(dirname(path), 'folder')
  forgetDamage(path)
}

function sizeOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0
}

function remove(path: string): void {
  rmSync(path, { force: true })
}
