// A SQLite file of Myelin. Only its user can read it, it has a write-ahead log, and `user_version`
// holds the version of its format.

import { existsSync } from 'node:fs'
import { copyFile, mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { DatabaseSync, type SQLInputValue, type StatementSync } from 'node:sqlite'
import { databaseSyncPragmas, makeDatabaseFile } from '@myelin/base/system'
import { databaseBusyMs } from './limits.ts'

export type Row = readonly unknown[]

export interface DatabaseFormat {
  readonly version: number
  /** Creates the tables. */
  readonly schema: string
  /** Writes the first rows, in the transaction that creates the tables. */
  fill?(database: Database): void
  /** For each earlier version, the SQL that brings a file to this one. */
  readonly migrations?: Readonly<Record<number, string>>
  /** The error for a file of any other version. */
  unknown?(found: number): Error
}

export interface DatabaseOptions {
  /**
   * Whether other processes may write in the meantime, only read, or do neither. A backup is such a
   * reader, so `exclusive` is only for stores that are never saved.
   */
  readonly access: 'shared' | 'one-writer' | 'exclusive'
  readonly format: DatabaseFormat
  /** Pragmas for syncing and other options. */
  readonly pragmas?: string
  /** The size of pages in a new file. */
  readonly pageBytes?: number
  /** How long to wait for another process. An exclusive database never waits. */
  readonly busyMs?: number
  /** How long to wait for the lock of `one-writer`. The default is not at all. */
  readonly lockWaitMs?: number
  /** The error if another process has the file. */
  inUse?(cause: unknown): Error
}

export class Database implements Disposable {
  readonly sqlite: DatabaseSync
  /** Held as long as this process may write. */
  readonly #lock: Disposable | undefined
  // All texts are literals of the stores, so their number is limited.
  readonly #objectStatements = new Map<string, StatementSync>()
  readonly #arrayStatements = new Map<string, StatementSync>()

  private constructor(sqlite: DatabaseSync, lock?: Disposable) {
    this.sqlite = sqlite
    this.#lock = lock
  }

  /**
   * Opens a file in its format, or creates it. `:memory:` has no file. Throws the errors of the
   * options and those of SQLite.
   */
  static open(path: string, options: DatabaseOptions): Database {
    const { access, pragmas = '', pageBytes, busyMs = databaseBusyMs, inUse } = options
    const isFile = path !== ':memory:'
    const isExclusive = access === 'exclusive'
    using undo = new DisposableStack()
    // SQLite gives its additional files the permissions of this one.
    if (isFile) makeDatabaseFile(path)
    const isLocked = isFile && access === 'one-writer'
    const lock = undo.use(isLocked ? lockDatabase(path, inUse, options.lockWaitMs) : undefined)
    const sqlite = undo.use(new DatabaseSync(path, { timeout: isExclusive ? 0 : busyMs }))
    try {
      // These two take effect only before the log exists.
      if (isExclusive) sqlite.exec('PRAGMA locking_mode = EXCLUSIVE')
      if (pageBytes !== undefined) sqlite.exec(`PRAGMA page_size = ${pageBytes}`)
      sqlite.exec(`PRAGMA journal_mode = WAL; ${databaseSyncPragmas} ${pragmas}`)
    } catch (cause) {
      throw isExclusive && inUse !== undefined ? inUse(cause) : cause
    }
    const database = new Database(sqlite, lock)
    database.#migrate(options.format)
    undo.move()
    return database
  }

  /** Opens a file without changing it, and without a look at its format. */
  static read(path: string | URL): Database {
    return new Database(new DatabaseSync(path, { timeout: databaseBusyMs, readOnly: true }))
  }

  /** The version of the format; 0 for a file without tables. */
  get version(): number {
    return Number(this.rows('PRAGMA user_version')[0]?.[0])
  }

  /** A statement whose rows are objects. It is prepared once. */
  statement(sql: string): StatementSync {
    return this.#objectStatements.get(sql) ?? this.#prepare(sql, false)
  }

  /** Returns the number of changed rows. */
  run(sql: string, values: readonly SQLInputValue[] = []): number {
    return Number(this.statement(sql).run(...values).changes)
  }

  /** Returns rows as arrays, which take less time than objects. */
  rows(sql: string, values: readonly SQLInputValue[] = []): readonly Row[] {
    const statement = this.#arrayStatements.get(sql) ?? this.#prepare(sql, true)
    return statement.all(...values) as unknown as readonly Row[]
  }

  /** Yields one row after the other, so that a caller can stop early. */
  iterate(sql: string, values: readonly SQLInputValue[] = []): Iterable<Row> {
    const statement = this.#arrayStatements.get(sql) ?? this.#prepare(sql, true)
    return statement.iterate(...values) as unknown as Iterable<Row>
  }

  /** Commits all changes of `work`, or none if it throws. Waits for other writers first. */
  transaction<Value>(work: () => Value): Value {
    this.sqlite.exec('BEGIN IMMEDIATE')
    try {
      const value = work()
      this.sqlite.exec('COMMIT')
      return value
    } catch (error) {
      // SQLite ends the transaction by itself after some errors, such as a full disk.
      if (this.sqlite.isOpen && this.sqlite.isTransaction) this.sqlite.exec('ROLLBACK')
      throw error
    }
  }

  /**
   * Writes the log into the file, syncs that, and empties the log. This also saves pages that are
   * only in memory because their sync has failed. False if a reader prevents it.
   */
  checkpoint(): boolean {
    return this.rows('PRAGMA wal_checkpoint(TRUNCATE)')[0]?.[0] === 0
  }

  /** Also releases the lock. May be called more than once. */
  [Symbol.dispose](): void {
    this.#objectStatements.clear()
    this.#arrayStatements.clear()
    if (this.sqlite.isOpen) this.sqlite.close()
    this.#lock?.[Symbol.dispose]()
  }

  #prepare(sql: string, hasArrays: boolean): StatementSync {
    const statement = this.sqlite.prepare(sql)
    statement.setReturnArrays(hasArrays)
    const known = hasArrays ? this.#arrayStatements : this.#objectStatements
    known.set(sql, statement)
    return statement
  }

  #migrate({ version, schema, fill, migrations, unknown }: DatabaseFormat): void {
    const found = this.version
    const step = found === 0 ? schema : migrations?.[found]
    if (step !== undefined) {
      this.transaction(() => {
        // Another process may have done it while this one waited.
        if (this.version !== found) return
        this.sqlite.exec(`${step}; PRAGMA user_version = ${version}`)
        if (found === 0) fill?.(this)
      })
    }
    const reached = this.version
    if (reached !== version)
      throw unknown?.(reached) ?? new Error(`its format ${reached} is not known`)
  }
}

/**
 * Creates the files of a database that others may read while one process writes. The lock is an
 * open transaction on a file of its own, which the system ends with the process. If another process
 * has the lock, this throws the error that `inUse` creates.
 */
export function lockDatabase(
  path: string,
  inUse = (cause: unknown): Error => new Error('another process has it open', { cause }),
  waitMs = 0,
): Disposable {
  makeDatabaseFile(path)
  return lockBeside(path, inUse, waitMs)
}

/** The same lock for a file or folder of any kind, which need not exist. */
export function lockBeside(path: string, inUse: (cause: unknown) => Error, waitMs = 0): Disposable {
  makeDatabaseFile(`${path}.lock`)
  const lock = new DatabaseSync(`${path}.lock`, { timeout: waitMs })
  try {
    lock.exec('BEGIN EXCLUSIVE')
    return lock
  } catch (cause) {
    lock.close()
    throw inUse(cause)
  }
}

/**
 * Reads a database on a disk that may be failing or read-only. SQLite writes beside a database even to
 * read it, so this reads a copy in `folder`, and deletes that.
 */
export async function readDatabaseCopy<Value>(
  path: string,
  folder: string,
  read: (database: Database) => Value | Promise<Value>,
): Promise<Value> {
  const scratch = await mkdtemp(join(folder, 'original-'))
  try {
    const copy = join(scratch, 'copy')
    await copyFile(path, copy)
    if (existsSync(`${path}-wal`)) await copyFile(`${path}-wal`, `${copy}-wal`)
    using database = Database.read(copy)
    return await read(database)
  } finally {
    await rm(scratch, { recursive: true, force: true })
  }
}
