// A SQLite file of Myelin. Only its user can read it, and it has a write-ahead log. Its queries verify the checksums
// that they select, and its errors say what to do.

import { statSync, writeFileSync } from 'node:fs'
import { DatabaseSync, type SQLInputValue, type StatementSync } from 'node:sqlite'
import { databaseSyncPragmas, makeDatabaseFile } from '@myelin/base/system'
import { checksumName, defineChecksums, matchesChecksum } from './checksums.ts'
import { type DatabaseFormat, finishRepair, migrate, type Row } from './database-format.ts'
import { damage, explain, faultKindOf } from './faults.ts'
import { connectForReading } from './inspection.ts'
import { checkedAtOpeningBytesMax, databaseBusyMs } from './limits.ts'
import { lockDatabase } from './locks.ts'
import { noteDamagedFile } from './repair.ts'
import { repairKnownDamage } from './self-repair.ts'
import { createdEnding, requireStored, requireWholePages, wasCreated } from './store-files.ts'
import { verifyTrees } from './verify.ts'

export type Statement = {
  readonly [Call in 'get' | 'all' | 'run']: (
    ...values: SQLInputValue[]
  ) => ReturnType<StatementSync[Call]>
}

interface Query {
  readonly statement: StatementSync
  /** The index of the column `checksum`, or -1. */
  readonly checksumAt: number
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
  /** The largest file whose trees the opening checks. A query may take a page that is zeroed in part for one without rows. */
  readonly checkedBytesMax?: number
  /** How long to wait for another process. An exclusive database never waits. */
  readonly busyMs?: number
  /** How long to wait for the lock of `one-writer`. The default is not at all. */
  readonly lockWaitMs?: number
  /** The error if another process has the file. */
  inUse?(cause: unknown): Error
}

export class Database implements Disposable {
  readonly sqlite: DatabaseSync
  /** Called when a query has met damage. Returns the error that the query throws. */
  onDamage: ((error: Error) => Error) | undefined
  readonly #path: string
  /** Held as long as this process may write. */
  readonly #lock: Disposable | undefined
  // All texts are literals of the stores, so their number is limited.
  readonly #statements = new Map<string, Statement>()
  readonly #queries = new Map<string, Query>()

  private constructor(sqlite: DatabaseSync, path: string, lock?: Disposable) {
    this.sqlite = sqlite
    this.#path = path
    this.#lock = lock
  }

  /**
   * Opens a file in its format, or creates it. `:memory:` has no file. Throws the errors of the
   * options and those of SQLite.
   */
  static open(path: string, options: DatabaseOptions): Database {
    const { access, format, inUse, checkedBytesMax = checkedAtOpeningBytesMax } = options
    const isFile = path !== ':memory:'
    using undo = new DisposableStack()
    try {
      const isLocked = isFile && access === 'one-writer'
      const lock = undo.use(isLocked ? lockDatabase(path, inUse, options.lockWaitMs) : undefined)
      if (isFile) repairKnownDamage(path, format, access === 'shared')
      const database = new Database(undo.use(connect(path, options)), path, lock)
      const isKnown = isFile && wasCreated(path)
      if (isKnown && database.version === 0) throw damage('the file has no tables')
      if (isFile) requireWholePages(path, Number(database.rows('PRAGMA page_size')[0]?.[0]))
      if (isFile && statSync(path).size <= checkedBytesMax) verifyTrees(database.sqlite, 'quick')
      migrate(database, format)
      finishRepair(database, format)
      if (isFile) noteDamagedFile(path)
      if (isFile && !isKnown) database.#noteCreation()
      undo.move()
      return database
    } catch (cause) {
      const isTaken = access === 'exclusive' && faultKindOf(cause) === 'in-use'
      throw isTaken && inUse !== undefined ? inUse(cause) : explain(path, cause)
    }
  }

  /** Opens a file without changing it, and without a look at its format. */
  static read(path: string): Database {
    const sqlite = new DatabaseSync(path, { timeout: databaseBusyMs, readOnly: true })
    return new Database(sqlite, path)
  }

  /** The same for a short look, also on a full or read-only disk. It may not see later changes. */
  static inspect(path: string): Database {
    try {
      return new Database(connectForReading(path), path)
    } catch (error) {
      throw explain(path, error)
    }
  }

  /** The version of the format; 0 for a file without tables. */
  get version(): number {
    return Number(this.rows('PRAGMA user_version')[0]?.[0])
  }

  /** A statement whose rows are objects, and are not verified. It is prepared once. */
  statement(sql: string): Statement {
    return this.#statements.get(sql) ?? this.#prepare(sql)
  }

  /** Returns the number of changed rows. */
  run(sql: string, values: readonly SQLInputValue[] = []): number {
    return Number(this.statement(sql).run(...values).changes)
  }

  /** Returns rows as arrays, which take less time than objects. */
  rows(sql: string, values: readonly SQLInputValue[] = []): readonly Row[] {
    try {
      const { statement, checksumAt } = this.#queries.get(sql) ?? this.#prepareQuery(sql)
      const rows = statement.all(...values) as unknown as readonly Row[]
      if (checksumAt > 0) for (const row of rows) requireSound(row, checksumAt)
      return rows
    } catch (error) {
      throw this.explain(error)
    }
  }

  /** Yields one row after the other, so that a caller can stop early. */
  *iterate(sql: string, values: readonly SQLInputValue[] = []): Generator<Row> {
    try {
      const { statement, checksumAt } = this.#queries.get(sql) ?? this.#prepareQuery(sql)
      for (const row of statement.iterate(...values) as unknown as Iterable<Row>) {
        if (checksumAt > 0) requireSound(row, checksumAt)
        yield row
      }
    } catch (error) {
      throw this.explain(error)
    }
  }

  /** For an error of `sqlite` or of a statement, and for one of `damage`. */
  explain(error: unknown): unknown {
    explain(this.#path, error)
    return faultKindOf(error) === 'damaged' ? (this.onDamage?.(error as Error) ?? error) : error
  }

  /** Commits all changes of `work`, or none if it throws. Waits for other writers first. */
  transaction<Value>(work: () => Value): Value {
    try {
      this.sqlite.exec('BEGIN IMMEDIATE')
    } catch (error) {
      throw this.explain(error)
    }
    try {
      const value = work()
      this.sqlite.exec('COMMIT')
      return value
    } catch (error) {
      // SQLite ends the transaction by itself after some errors, such as a full disk.
      if (this.sqlite.isOpen && this.sqlite.isTransaction) this.sqlite.exec('ROLLBACK')
      throw this.explain(error)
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
    this.#statements.clear()
    this.#queries.clear()
    if (this.sqlite.isOpen) this.sqlite.close()
    this.#lock?.[Symbol.dispose]()
  }

  #prepare(sql: string): Statement {
    const explained = <Value>(call: () => Value): Value => {
      try {
        return call()
      } catch (error) {
        throw this.explain(error)
      }
    }
    const statement = explained(() => this.sqlite.prepare(sql))
    const prepared: Statement = {
      get: (...values) => explained(() => statement.get(...values)),
      all: (...values) => explained(() => statement.all(...values)),
      run: (...values) => explained(() => statement.run(...values)),
    }
    this.#statements.set(sql, prepared)
    return prepared
  }

  #prepareQuery(sql: string): Query {
    const statement = this.sqlite.prepare(sql, { returnArrays: true })
    const query = {
      statement,
      checksumAt: statement.columns().findIndex(({ name }) => name === checksumName),
    }
    this.#queries.set(sql, query)
    return query
  }

  /** The tables have to be in the file first, or a power failure could leave one that counts as emptied. */
  #noteCreation(): void {
    try {
      const [[isBusy, pages, written] = []] = this.rows('PRAGMA wal_checkpoint(PASSIVE)')
      if (isBusy === 0 && pages === written && statSync(this.#path).size > 0)
        writeFileSync(this.#path + createdEnding, '', { mode: 0o600 })
    } catch {
      // The disk may be full, and the next opening tries again.
    }
  }
}

function connect(path: string, options: DatabaseOptions): DatabaseSync {
  const { access, pragmas = '', pageBytes, busyMs = databaseBusyMs } = options
  if (path !== ':memory:') {
    requireStored(path)
    // SQLite gives its additional files the permissions of this one.
    makeDatabaseFile(path)
  }
  using undo = new DisposableStack()
  const sqlite = undo.use(new DatabaseSync(path, { timeout: access === 'exclusive' ? 0 : busyMs }))
  // These two take effect only before the log exists.
  if (access === 'exclusive') sqlite.exec('PRAGMA locking_mode = EXCLUSIVE')
  if (pageBytes !== undefined) sqlite.exec(`PRAGMA page_size = ${pageBytes}`)
  sqlite.exec(`PRAGMA journal_mode = WAL; ${databaseSyncPragmas} ${pragmas}`)
  defineChecksums(sqlite)
  undo.move()
  return sqlite
}

function requireSound(row: Row, checksumAt: number): void {
  if (!matchesChecksum(row[checksumAt - 1], row[checksumAt]))
    throw damage('a value does not match its checksum')
}
