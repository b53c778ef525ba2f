// Data in the home of an agent that several processes may change at once: the trust store, open
// join tokens, revoked agents, and the addresses of peers. It is one table in the SQLite file
// `home.db`, with one row per entry.
//
// SQLite writes its log at COMMIT. The log is synced here, outside of the event loop, before a
// change counts as durable. All changes made during a sync share the next one.

import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  fdatasyncSync,
  openSync,
  readFileSync,
  statSync,
  unlinkSync,
} from 'node:fs'
import { join } from 'node:path'
import type { SQLInputValue } from 'node:sqlite'
import { type DocumentReader, describeError, Mutex, type SharedEntries } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import type { DocumentForm } from '@myelin/identity'
import {
  checksumOf,
  Database,
  faultKindOf,
  type Row,
  requireInPlace,
  syncInThread,
} from '@myelin/storage'
import { HomeEntries } from './home-entries.ts'
import { addHomeChecksums } from './migrations/checksums.ts'

export const homeDatabaseName = 'home.db'
const busyMs = 10_000

// Numbers rise with each change and are never reused. An entry without text was removed.
const schema = `
  CREATE TABLE entry (
    number INTEGER PRIMARY KEY AUTOINCREMENT, document TEXT NOT NULL, key TEXT NOT NULL, text TEXT, checksum INTEGER,
    UNIQUE (document, key)
  ) STRICT;
  CREATE INDEX entry_order ON entry (document, number);
  CREATE INDEX entry_removed ON entry (document, number) WHERE text IS NULL;
`

export class HomeDatabase {
  readonly #folder: string
  readonly #database: Database
  /**
   * SQLite holds no locks on its log, so a file descriptor of our own does no harm. Undefined if
   * the disk is read-only.
   */
  readonly #log: number | undefined
  readonly #syncs = new Mutex()
  /** Writes share a sync until it begins. */
  #nextSync: Promise<void> | undefined
  /** After a failed sync, pages may be in memory only. */
  #isSuspect = false
  #isClosed = false

  private constructor(folder: string, database: Database, log: number | undefined) {
    this.#folder = folder
    this.#database = database
    this.#log = log
    database.onDamage = (cause) =>
      new NodeError('NODE_HOME', cause.message, { kind: 'usage', cause })
  }

  /**
   * Returns undefined if there is no database and none can be created: on a read-only disk, or one
   * that lacks what SQLite needs, as some network file systems do. Throws `NODE_HOME`.
   */
  static open(folder: string): HomeDatabase | undefined {
    const path = join(folder, homeDatabaseName)
    if (!existsSync(path) && isReadOnly(folder)) return undefined
    let database: Database | undefined
    try {
      // An entry that was encrypted later must not stay readable in a free page.
      const pragmas = 'PRAGMA synchronous = NORMAL; PRAGMA secure_delete = ON'
      database = Database.open(path, {
        access: 'shared',
        format: { schema },
        pragmas,
        busyMs,
      })
      addHomeChecksums(database)
      return new HomeDatabase(folder, database, openSync(`${path}-wal`, 'r+'))
    } catch (cause) {
      database?.[Symbol.dispose]()
      const found = faultKindOf(cause) === 'damaged' ? undefined : openForReading(path)
      if (found !== undefined) return new HomeDatabase(folder, found, undefined)
      if (isUnable(cause) && isUnused(path)) return undefined
      throw new NodeError('NODE_HOME', `cannot open ${path}: ${describeError(cause)}`, {
        kind: 'usage',
        cause,
      })
    }
  }

  /** The entries of a document. A home that had no database has it as a file, which is imported. */
  share(document: string, read: DocumentReader): SharedEntries {
    this.#takeOver(document, read)
    return new HomeEntries(document, {
      version: () => Number(this.all('PRAGMA data_version')[0]?.[0]),
      all: (sql, values) => this.all(sql, values),
      write: (change) => this.#write(change),
      durable: () => this.#durable(),
    })
  }

  all(sql: string, values: readonly SQLInputValue[] = []): readonly Row[] {
    return this.#database.rows(sql, values)
  }

  /** Resolves when everything is durable. May be called more than once. */
  async close(): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    await this.#nextSync?.catch(() => {})
    await this.#syncs.settled()
    this.#database[Symbol.dispose]()
    if (this.#log !== undefined) closeSync(this.#log)
  }

  /**
   * Runs under the lock, and deletes the file before this process changes anything, so the file can
   * never be imported again over a newer change. Entries that were imported earlier stay, unless
   * the file differs.
   */
  #takeOver(document: string, read: DocumentReader): void {
    const file = join(this.#folder, document)
    if (!existsSync(file)) return
    this.#write(() => {
      if (!existsSync(file)) return
      for (const [key, text] of read(readFileSync(file))) this.#put(document, key, text)
    })
    fdatasyncSync(this.#log as number)
    try {
      unlinkSync(file)
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw cause
    }
  }

  #put(document: string, key: string, text: string): void {
    this.all('INSERT OR REPLACE INTO entry (document, key, text, checksum) VALUES (?, ?, ?, ?)', [
      document,
      key,
      text,
      checksumOf(text),
    ])
  }

  #write<Value>(change: () => Value): Value {
    try {
      return this.#database.transaction(change)
    } catch (error) {
      if (!/^ERR_(?:SQLITE|INVALID_STATE)/.test((error as NodeJS.ErrnoException).code ?? ''))
        throw error
      throw this.#refusal(error)
    }
  }

  #refusal(cause: unknown): NodeError {
    const reason = `${describeError(cause)}, then try again`
    const message = `cannot write ${join(this.#folder, homeDatabaseName)}: ${reason}`
    return new NodeError('NODE_HOME', message, { kind: 'recoverable', cause })
  }

  #durable(): Promise<void> {
    this.#nextSync ??= this.#syncs.run(() => {
      this.#nextSync = undefined
      return this.#sync().catch((cause) => {
        throw this.#refusal(cause)
      })
    })
    return this.#nextSync
  }

  async #sync(): Promise<void> {
    // This writes the pages again and syncs them.
    if (this.#isSuspect && this.all('PRAGMA wal_checkpoint(FULL)')[0]?.[0] !== 0)
      throw new Error('the log cannot be written back while another process reads it')
    this.#isSuspect = true
    await syncInThread(this.#log as number)
    this.#isSuspect = false
    requireInPlace(join(this.#folder, homeDatabaseName), this.#log as number)
  }
}

function isReadOnly(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK)
    return false
  } catch {
    return existsSync(folder)
  }
}

/** SQLite's codes for a file, a log or locks that the system does not provide. */
function isUnable(cause: unknown): boolean {
  const { errcode = 0 } = cause as { readonly errcode?: number }
  return unableCodes.has(errcode & 0xff)
}

/** READONLY, IOERR, CANTOPEN and PROTOCOL. */
const unableCodes: ReadonlySet<number> = new Set([8, 10, 14, 15])

/** The database was created but never written beyond its header. */
function isUnused(path: string): boolean {
  const sizeOf = (file: string) => statSync(file, { throwIfNoEntry: false })?.size ?? 0
  return sizeOf(path) <= 4096 && sizeOf(`${path}-wal`) === 0
}

/** The entries of a document in the database of a home that is not open. */
export function storedEntries<Key extends string, Value>(
  database: Database,
  { path, decode }: DocumentForm<Key, Value>,
): (readonly [Key, Value])[] {
  const sql = 'SELECT * FROM entry WHERE document = ? AND text IS NOT NULL'
  return database.rows(sql, [path]).flatMap(([, , , text]) => [...decode(JSON.parse(String(text)))])
}

/** For a read-only disk, if no changes are waiting in the log. */
function openForReading(path: string): Database | undefined {
  if (!existsSync(path) || existsSync(`${path}-wal`)) return undefined
  try {
    const database = Database.inspect(path)
    database.rows('SELECT 1 FROM entry LIMIT 1')
    return database
  } catch {
    return undefined
  }
}
