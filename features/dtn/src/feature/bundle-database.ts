// A bundle store in SQLite. A commit is one transaction, which is synced before it counts. After a
// crash, either all of it is there or nothing. Only one process can open the file. After a failed
// write, the store gives no more guarantees until it is opened again (`reopen`). A damaged bundle
// moves to the table `aside`, and neighbours may bring it again.
//
// SQLite writes its log at COMMIT but does not sync it (synchronous = NORMAL). The sync happens
// here, so that the disk does not block the event loop. Before a checkpoint, SQLite syncs the log
// itself.

import { closeSync, openSync } from 'node:fs'
import { describeError, type Logger, silentLogger } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import {
  checksumOf,
  Database,
  DatabasePlace,
  lockDatabase,
  moveAside,
  openRepairing,
  requireInPlace,
  requireRoom,
  syncInThread,
} from '@myelin/storage'
import type { BundleId, BundleStore, KeptBundle, KnownBundle, StoreChanges } from '../node/ports.ts'

const schema = `
  CREATE TABLE kept (
    number INTEGER PRIMARY KEY,
    id TEXT NOT NULL UNIQUE,
    bytes BLOB NOT NULL,
    checksum INTEGER NOT NULL,
    arrived_ms INTEGER NOT NULL,
    copies INTEGER NOT NULL,
    origin TEXT NOT NULL
  ) STRICT;
  CREATE TABLE known (id TEXT PRIMARY KEY, until_ms INTEGER NOT NULL) STRICT, WITHOUT ROWID;
`

const keepKept =
  'INSERT OR REPLACE INTO kept (id, bytes, checksum, arrived_ms, copies, origin) VALUES (?, ?, ?, ?, ?, ?)'
const know = 'INSERT OR REPLACE INTO known (id, until_ms) VALUES (?, ?)'
const readKept = 'SELECT bytes, checksum + 0.0 AS checksum FROM kept WHERE id = ?'
const dropKept = 'DELETE FROM kept WHERE id = ?'

interface BundleDatabaseParts {
  readonly lock: Disposable
  readonly open: OpenDatabase
  readonly logger: Logger
}

export class BundleDatabase implements BundleStore, Disposable {
  readonly #path: string
  /** Held as long as this process may write. */
  readonly #lock: Disposable
  readonly #logger: Logger
  #open: OpenDatabase
  #failure: NodeError | undefined

  private constructor(path: string, { lock, open, logger }: BundleDatabaseParts) {
    this.#logger = logger
    this.#path = path
    this.#lock = lock
    this.#open = open
  }

  /**
   * Opens the file, or creates it. Throws `NODE_BUNDLES`, also if another process has it open. The
   * log names damaged bundles.
   */
  static open(path: string, logger: Logger = silentLogger): BundleDatabase {
    let lock: Disposable | undefined
    try {
      lock = lockDatabase(path)
      return new BundleDatabase(path, {
        lock,
        open: openRepairing(() => new OpenDatabase(path)),
        logger,
      })
    } catch (cause) {
      lock?.[Symbol.dispose]()
      throw bundlesError(`cannot open the bundle store ${path}`, cause)
    }
  }

  /**
   * Opens the store again after a failure. Its content can be read in the meantime. Throws
   * `NODE_BUNDLES`, and can then be called again.
   */
  reopen(): void {
    let next: OpenDatabase | undefined
    try {
      this.#open.restore()
      next = new OpenDatabase(this.#path)
      next.bringToDisk()
    } catch (cause) {
      next?.[Symbol.dispose]()
      throw bundlesError('the bundle store cannot be written', cause)
    }
    this.#open[Symbol.dispose]()
    this.#open = next
    this.#failure = undefined
  }

  *kept(): Generator<KeptBundle> {
    // Numbers are read as floating point, because Node.js throws for an integer above 2^53.
    const query = `SELECT id, bytes, origin, checksum + 0.0, arrived_ms + 0.0, copies + 0.0 FROM kept ORDER BY number`
    const damaged: BundleId[] = []
    for (const row of this.#open.database.iterate(query)) {
      const [id, bytes, origin, checksum, arrivedMs, copies] = row as KeptRow
      const isCounted = [arrivedMs, copies].every(Number.isSafeInteger)
      if (checksumOf(bytes) !== checksum || !isCounted) damaged.push(id)
      else yield { id, bytes, arrivedMs, copies, from: origin }
    }
    for (const id of damaged) this.#setAside(id)
  }

  *known(): Generator<KnownBundle> {
    const rows = this.#open.database.sqlite
      .prepare('SELECT id, until_ms + 0.0 AS until_ms FROM known ORDER BY known.until_ms')
      .iterate()
    for (const row of rows) yield { id: String(row.id), untilMs: Number(row.until_ms) }
  }

  read(id: BundleId): Uint8Array | undefined {
    const { bytes, checksum } = this.#open.database.statement(readKept).get(id) ?? {}
    if (!(bytes instanceof Uint8Array)) return undefined
    if (checksumOf(bytes) === checksum) return bytes
    this.#setAside(id)
    return undefined
  }

  async commit(changes: StoreChanges): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure
    try {
      await this.#open.commit(changes)
    } catch (cause) {
      this.#failure = bundlesError('the bundle store cannot be written', cause)
      throw this.#failure
    }
  }

  close(): void {
    this.#open[Symbol.dispose]()
    this.#lock[Symbol.dispose]()
  }

  [Symbol.dispose](): void {
    this.close()
  }

  #setAside(id: BundleId): void {
    this.#logger.log('error', 'bundle-set-aside', { path: this.#path, id })
    try {
      if (this.#failure === undefined) this.#open.setAside(id)
    } catch (cause) {
      this.#failure = bundlesError('the bundle store cannot be written', cause)
    }
  }
}

/** One connection to the file. The lock outlives it. */
class OpenDatabase implements Disposable {
  readonly database: Database
  readonly #path: string
  readonly #place: DatabasePlace
  /** SQLite holds no locks on its log, so a file descriptor of our own does no harm. */
  readonly #log: number

  constructor(path: string) {
    const pragmas = 'PRAGMA synchronous = NORMAL'
    this.database = Database.open(path, {
      access: 'shared',
      format: { schema, items: ['kept'] },
      pragmas,
      // All bundles are read at the start anyway.
      checkedBytesMax: Number.POSITIVE_INFINITY,
    })
    this.#path = path
    try {
      // A file that lacks a table is refused here, not at its first use.
      for (const sql of [keepKept, know]) this.database.statement(sql)
      this.#place = new DatabasePlace(path)
      this.#log = openSync(`${path}-wal`, 'r+')
    } catch (error) {
      this.database[Symbol.dispose]()
      throw this.database.explain(error)
    }
  }

  async commit(changes: StoreChanges): Promise<void> {
    this.database.transaction(() => this.#apply(changes))
    await syncInThread(this.#log)
    requireInPlace(this.#path, this.#log)
  }

  setAside(id: BundleId): void {
    const { database } = this
    database.transaction(() => moveAside(database, { table: 'kept', key: { id }, into: 'aside' }))
  }

  restore(): void {
    this.#place.restore(this.database.sqlite)
  }

  bringToDisk(): void {
    requireRoom(this.database.sqlite)
    if (!this.database.checkpoint()) throw new Error('another process keeps reading the file')
  }

  [Symbol.dispose](): void {
    closeSync(this.#log)
    this.database[Symbol.dispose]()
  }

  #apply({ keep, copies, drop, forget }: StoreChanges): void {
    const { database } = this
    for (const { id, bytes, arrivedMs, copies: count, from } of keep)
      database.run(keepKept, [id, bytes, checksumOf(bytes), Math.floor(arrivedMs), count, from])
    for (const { id, copies: count } of copies)
      database.run('UPDATE kept SET copies = ? WHERE id = ?', [count, id])
    for (const { id, untilMs } of drop) {
      database.run(dropKept, [id])
      database.run(know, [id, Math.ceil(untilMs)])
    }
    for (const id of forget) database.run('DELETE FROM known WHERE id = ?', [id])
  }
}

type KeptRow = readonly [
  id: BundleId,
  bytes: Uint8Array,
  origin: KeptBundle['from'],
  checksum: number,
  arrivedMs: number,
  copies: number,
]

function bundlesError(text: string, cause: unknown): NodeError {
  const reason = describeError(cause)
  return new NodeError('NODE_BUNDLES', `${text}: ${reason}`, { kind: 'recoverable', cause })
}
