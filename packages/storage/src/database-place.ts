// Checks where an open database is. If its file was deleted or moved, writes still succeed, but the
// next start would not see them. The open connection still has all data and can write it to the
// original path again.

import {
  type BigIntStats,
  existsSync,
  fstatSync,
  renameSync,
  rmSync,
  statfsSync,
  statSync,
} from 'node:fs'
import { dirname } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import { makeDatabaseFile } from '@myelin/base/system'
import { folderQuietMs } from './limits.ts'
import { syncFile } from './sync-file.ts'

/** Free space that is needed before a database is used again after a failed write. */
const roomBytes = 65_536
/** statfs(2): ext4, XFS and Btrfs, which give a folder a new time whenever a name in it changes. */
const exactFileSystems: readonly number[] = [0xef53, 0x58465342, 0x9123683e]

export class DatabasePlace {
  readonly #path: string
  /** While the database is open, no other file can get these inode numbers. */
  readonly #inodes: readonly [file: string, log: string]

  /** Needs a database that was read or written after it was opened, so that its log exists. */
  constructor(path: string) {
    this.#path = path
    this.#inodes = [inodeOf(path), inodeOf(`${path}-wal`)]
  }

  /** Call this before a change is confirmed. Throws if the next start would not find the change. */
  require(): void {
    const [file, log] = this.#inodes
    if (inodeOf(this.#path) !== file || inodeOf(`${this.#path}-wal`) !== log)
      throw new Error('the database file was deleted, moved or replaced')
  }

  /** Writes the open database to its path again if its file was removed. Throws if there is another file now. */
  restore(database: DatabaseSync): void {
    const [file, log] = this.#inodes
    const found = inodeOf(this.#path)
    if (found === file && inodeOf(`${this.#path}-wal`) === log) return
    if (found !== '' && found !== file) {
      const hint = 'move that file away to continue, or restart to use it'
      throw new Error(`there is another file at ${this.#path}; ${hint}`)
    }
    const copy = `${this.#path}.tmp`
    rmSync(copy, { force: true })
    makeDatabaseFile(copy)
    database.exec(`VACUUM INTO '${copy.replaceAll("'", "''")}'`)
    syncFile(copy)
    // The log of the old file does not belong to the copy.
    for (const end of ['-wal', '-shm']) rmSync(`${this.#path}${end}`, { force: true })
    renameSync(copy, this.#path)
    syncFile(dirname(this.#path), 'folder')
  }
}

/**
 * Call this before a change is confirmed. Throws if the database is no longer at its path. `log` is
 * a file descriptor of its write-ahead log. This reads what SQLite has just written, which takes
 * less time than asking another thread.
 */
export function requireInPlace(path: string, log: number): void {
  const there = statSync(`${path}-wal`, { bigint: true, throwIfNoEntry: false })
  const isThere = there?.ino === fstatSync(log, { bigint: true }).ino && existsSync(path)
  if (!isThere) throw new Error('the database file was deleted, moved or replaced')
}

/**
 * Does what `requireInPlace` does, for a log that is synced often. Once the times of a file have been
 * read, Linux gives the next write a new time, and the sync may have to write that too. So as long
 * as the folder is unchanged, which shows that its files are in place, the log is not looked at.
 */
export class LogPlace {
  readonly #path: string
  readonly #log: number
  /** Undefined if its times cannot be relied on. */
  readonly #folder: string | undefined
  #seen: BigIntStats | undefined
  #seenMs = 0
  /** The files were in place at a time after which any change shows in the folder. */
  #isProved = false

  constructor(path: string, log: number) {
    this.#path = path
    this.#log = log
    this.#folder = hasExactTimes(dirname(path)) ? dirname(path) : undefined
  }

  require(): void {
    const folder =
      this.#folder === undefined
        ? undefined
        : statSync(this.#folder, { bigint: true, throwIfNoEntry: false })
    const isSame = isUnchanged(folder, this.#seen)
    if (isSame && this.#isProved) return
    if (!isSame) this.#seenMs = performance.now()
    this.#seen = folder
    this.#isProved = false
    const isQuiet = isSame && performance.now() - this.#seenMs >= folderQuietMs
    requireInPlace(this.#path, this.#log)
    this.#isProved = isQuiet
  }
}

function hasExactTimes(folder: string): boolean {
  try {
    return process.platform === 'linux' && exactFileSystems.includes(statfsSync(folder).type)
  } catch {
    return false
  }
}

function isUnchanged(now: BigIntStats | undefined, before: BigIntStats | undefined): boolean {
  // With small inodes, ext4 keeps whole seconds only.
  if (now === undefined || now.ctimeNs % 1_000_000_000n === 0n) return false
  return now.ctimeNs === before?.ctimeNs && now.ino === before.ino && now.dev === before.dev
}

/** Whether the disk of a file has room, as far as its file system says. */
export function hasRoom(path: string, bytes = 0): boolean {
  try {
    const { bavail, bsize } = statfsSync(dirname(path))
    return bavail * bsize >= bytes + roomBytes
  } catch {
    return true
  }
}

/** Throws if the disk is still full. */
export function requireRoom(database: DatabaseSync): void {
  database.exec(`CREATE TABLE IF NOT EXISTS room (bytes BLOB);
    INSERT INTO room VALUES (zeroblob(${roomBytes})); DROP TABLE room;`)
}

/** Empty if there is no file. */
function inodeOf(path: string): string {
  const info = statSync(path, { bigint: true, throwIfNoEntry: false })
  return info === undefined ? '' : `${info.dev} ${info.ino}`
}
