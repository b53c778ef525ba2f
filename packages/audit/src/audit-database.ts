// An audit log in SQLite: entries, the tiles of their tree (C2SP tlog-tiles), signed checkpoints,
// and the texts behind commitments. A batch is one transaction, which is synced before it counts.
// After a crash, the log has all of it or nothing.
//
// One process writes, and others may read. After a failed write, this connection does not write
// again, because it is not known what the disk has. To find out, the log is opened again
// (`reopened`), which writes everything into the database and syncs it.

import { existsSync } from 'node:fs'
import { describeError, equalBytes, utf8Encode } from '@myelin/base'
import {
  type MerkleRange,
  merkleHashBytes,
  merkleLeafHash,
  merkleRoot,
  proveMerkleRange,
  type TreeHead,
} from '@myelin/crypto'
import { NodeError } from '@myelin/feature'
import {
  type AuditBatch,
  type AuditReader,
  decodeBundle,
  decodeCheckpoint,
  decodeNote,
  nodesOf,
  type Opening,
  TileTree,
  tileWidth,
} from '@myelin/guard/audit'
import {
  checksumOf,
  Database,
  type DatabaseOptions,
  DatabasePlace,
  removeDamagedFile,
  requireRoom,
} from '@myelin/storage'
import { archivedEntries, archiveOf } from './audit-archive.ts'
import { migrations } from './migrations/index.ts'

/** A reader takes the earlier one too, because it leaves out the checksums: it verifies hashes. */
const formatVersion = migrations.length + 1

const schema = `
  CREATE TABLE entry (i INTEGER PRIMARY KEY, data BLOB NOT NULL, checksum INTEGER) STRICT;
  CREATE TABLE tile (
    level INTEGER NOT NULL, number INTEGER NOT NULL, hashes BLOB NOT NULL, checksum INTEGER,
    PRIMARY KEY (level, number)
  ) STRICT;
  CREATE TABLE checkpoint (size INTEGER PRIMARY KEY, note TEXT NOT NULL, checksum INTEGER) STRICT;
  CREATE TABLE opening (
    i INTEGER NOT NULL, field TEXT NOT NULL, text TEXT NOT NULL, salt BLOB NOT NULL, checksum INTEGER,
    PRIMARY KEY (i, field)
  ) STRICT;
`

export interface StoredOpening extends Opening {
  readonly index: number
}

export class AuditDatabase implements AuditReader, Disposable {
  readonly #path: string
  readonly #database: Database
  #tree = new TileTree()
  /** The tree of the last answer, from which a reopened log has to continue. */
  #answered: TreeHead = this.#tree.head()
  /** Undefined for readers. */
  #place: DatabasePlace | undefined
  #failure: NodeError | undefined
  /** The bundle of the archive that was read last. */
  #bundle: { readonly from: number; readonly entries: readonly Uint8Array[] } | undefined

  private constructor(path: string, database: Database) {
    this.#path = path
    this.#database = database
  }

  /** Opens a log for writing, and creates it if there is none. Throws `NODE_AUDIT`. */
  static open(path: string): AuditDatabase {
    return opening(path, () => {
      const database = Database.open(path, optionsOf(path))
      try {
        const log = new AuditDatabase(path, database)
        log.#recover()
        log.#place = new DatabasePlace(path)
        return log
      } catch (error) {
        database[Symbol.dispose]()
        throw error
      }
    })
  }

  /** Opens a log for reading, also while an agent writes it. Throws `NODE_AUDIT` if there is none. */
  static read(path: string): AuditDatabase {
    if (!existsSync(path)) throw auditError(`there is no audit log at ${path}; check the name`)
    return opening(path, () => {
      const database = Database.read(path)
      // The reader sees one snapshot, although the log may grow in the meantime.
      database.sqlite.exec('BEGIN')
      if (database.version < 1 || database.version > formatVersion)
        throw unknownFormat(path, database.version)
      return new AuditDatabase(path, database)
    })
  }

  get head(): TreeHead {
    return this.#tree.head()
  }

  /**
   * Returns the same log after a failed write, with everything that was acknowledged, ready to
   * grow. Throws `NODE_AUDIT` if that is not possible yet. It can then be called again.
   */
  reopened(): AuditDatabase {
    return opening(this.#path, () => {
      if (this.#database.sqlite.isOpen) {
        this.#place?.restore(this.#database.sqlite)
        this[Symbol.dispose]()
      }
      if (!existsSync(this.#path)) throw auditError(`the audit log ${this.#path} no longer exists`)
      const log = AuditDatabase.open(this.#path)
      try {
        log.#requireGrownFrom(this.#answered)
        requireRoom(log.#database.sqlite)
        return log
      } catch (error) {
        log[Symbol.dispose]()
        throw error
      }
    })
  }

  get size(): number {
    const last = this.#all(
      'SELECT number, length(hashes) AS bytes FROM tile WHERE level = 0 ORDER BY number DESC LIMIT 1',
    )[0]
    return last === undefined
      ? 0
      : Number(last.number) * tileWidth + Number(last.bytes) / merkleHashBytes
  }

  /** Throws `NODE_AUDIT`, and after a failure on every call. */
  append({ bundle, count, openings }: AuditBatch): TreeHead {
    return this.#write(() => {
      const entries = decodeBundle(bundle, count)
      if (!entries.ok) throw auditError('a batch is malformed')
      const first = this.#tree.size
      const insert = this.#database.statement('INSERT INTO entry VALUES (?, ?, ?)')
      for (const [at, entry] of entries.value.entries()) {
        insert.run(first + at, entry, checksumOf(entry))
        this.#tree.append(merkleLeafHash(entry))
      }
      const put = this.#database.statement('INSERT OR REPLACE INTO tile VALUES (?, ?, ?, ?)')
      for (const { level, index, hashes } of this.#tree.takeChanged())
        put.run(level, index, hashes, checksumOf(hashes))
      for (const { at, field, text, salt } of openings) {
        this.#database
          .statement('INSERT INTO opening VALUES (?, ?, ?, ?, ?)')
          .run(first + at, field, text, salt, checksumOf(salt))
      }
      return this.#tree.head()
    })
  }

  /**
   * Of the checkpoints in one tile, only the last is kept, because it covers the earlier ones. A
   * checkpoint with the signatures of witnesses is replaced only by another one that has them.
   */
  keepCheckpoint(size: number, note: string): void {
    this.#write(() => {
      const from = size - ((size - 1) % tileWidth)
      const older = 'size BETWEEN ? AND ? AND length(note) <= length(?)'
      this.#database.statement(`DELETE FROM checkpoint WHERE ${older}`).run(from, size, note)
      this.#database
        .statement('INSERT OR IGNORE INTO checkpoint VALUES (?, ?, ?)')
        .run(size, note, checksumOf(note))
    })
  }

  prove(range: MerkleRange): readonly Uint8Array[] {
    return proveMerkleRange(nodesOf(this), range)
  }

  hashes(level: number, from: number, count: number): Uint8Array {
    const found = this.#database
      .statement('SELECT hashes FROM tile WHERE level = ? AND number = ?')
      .get(level, Math.floor(from / tileWidth))
    const start = (from % tileWidth) * merkleHashBytes
    const hashes = (found?.hashes ?? new Uint8Array(0)) as Uint8Array
    return hashes.subarray(start, start + count * merkleHashBytes)
  }

  get entriesFrom(): number {
    return Number(this.#all('SELECT min(i) AS least FROM entry')[0]?.least ?? 0)
  }

  entries(from: number, count: number): readonly (Uint8Array | undefined)[] {
    const entries = new Array<Uint8Array | undefined>(count).fill(undefined)
    const sql = 'SELECT i, data FROM entry WHERE i >= ? AND i < ?'
    for (const [i, data] of this.#database.iterate(sql, [from, from + count])) {
      entries[Number(i) - from] = data as Uint8Array
    }
    const archived = Math.min(count, this.entriesFrom - from)
    for (let i = 0; i < archived; i += 1) entries[i] ??= this.#archived(from + i)
    return entries
  }

  checkpoints(): readonly string[] {
    return this.#all('SELECT note FROM checkpoint ORDER BY size').map(({ note }) => String(note))
  }

  /** Returns the texts behind the commitments in these entries, unless they were deleted. */
  openings(from: number, count: number): readonly StoredOpening[] {
    return this.#database
      .statement('SELECT * FROM opening WHERE i >= ? AND i < ?')
      .all(from, from + count)
      .map(({ i, field, text, salt }) => ({
        index: Number(i),
        field: String(field),
        text: String(text),
        salt: salt as Uint8Array,
      }))
  }

  /**
   * Deletes the text and salts of all commitments to this text, also on disk. An agent may write
   * the log at the same time. Returns the number of commitments. Throws `NODE_AUDIT`.
   */
  static forget(path: string, text: string): number {
    AuditDatabase.read(path)[Symbol.dispose]()
    return opening(path, () => {
      using database = Database.open(path, { ...optionsOf(path), access: 'shared' })
      const changes = database.run('DELETE FROM opening WHERE text = ?', [text])
      // The write-ahead log still holds the old pages.
      checkpoint(database)
      removeDamagedFile(path)
      return changes
    })
  }

  /** Removes the entries before `index`, which must have been copied elsewhere. Their hashes stay. */
  dropEntriesBefore(index: number): void {
    this.#write(() => this.#database.statement('DELETE FROM entry WHERE i < ?').run(index))
  }

  [Symbol.dispose](): void {
    this.#database[Symbol.dispose]()
  }

  /** A signer must never sign two different trees of the same size. */
  #requireGrownFrom({ size, root }: TreeHead): void {
    const isGrown =
      this.#tree.size >= size && (size === 0 || equalBytes(merkleRoot(nodesOf(this), size), root))
    if (!isGrown) throw damaged(this.#path, `it has lost some of its ${size} entries`)
  }

  #archived(index: number): Uint8Array | undefined {
    const from = index - (index % tileWidth)
    if (this.#bundle?.from !== from) {
      this.#bundle = { from, entries: archivedEntries(archiveOf(this.#path), from) ?? [] }
    }
    return this.#bundle.entries[index - from]
  }

  #recover(): void {
    checkpoint(this.#database)
    const size = this.size
    const last = Number(this.#all('SELECT max(i) AS last FROM entry')[0]?.last ?? -1)
    if (last !== size - 1)
      throw damaged(this.#path, `it has hashes of ${size} entries but ends with entry ${last}`)
    this.#tree = new TileTree(size, this)
    this.#answered = this.#tree.head()
    this.#checkLastEntries(size)
    this.#checkLastCheckpoint()
  }

  /** New hashes must not build on a damaged end. */
  #checkLastEntries(size: number): void {
    const from = Math.max(0, size - tileWidth)
    for (const [i, entry] of this.entries(from, size - from).entries()) {
      const isWhole =
        entry !== undefined && equalBytes(merkleLeafHash(entry), this.hashes(0, from + i, 1))
      if (!isWhole) throw damaged(this.#path, `entry ${from + i} does not match its hash`)
    }
  }

  #checkLastCheckpoint(): void {
    const note = decodeNote(utf8Encode(this.checkpoints().at(-1) ?? ''))
    if (!note.ok) return
    const checkpoint = decodeCheckpoint(note.value.text)
    const isWhole =
      checkpoint.ok &&
      checkpoint.value.size <= this.#tree.size &&
      equalBytes(merkleRoot(nodesOf(this), checkpoint.value.size), checkpoint.value.root)
    if (!isWhole) throw damaged(this.#path, 'it does not match its last checkpoint')
  }

  #write<Value>(change: () => Value): Value {
    if (this.#failure !== undefined) throw this.#failure
    try {
      const value = this.#database.transaction(change)
      this.#place?.require()
      this.#answered = this.#tree.head()
      return value
    } catch (cause) {
      const text = `cannot write the audit log ${this.#path}: ${describeError(cause)}`
      this.#failure = new NodeError('NODE_AUDIT', text, { kind: 'recoverable', cause })
      throw this.#failure
    }
  }

  #all(sql: string): Record<string, unknown>[] {
    return this.#database.statement(sql).all()
  }
}

function optionsOf(path: string): DatabaseOptions {
  const inUse = `another process is writing the audit log ${path}; stop that process first`
  return {
    access: 'one-writer',
    format: { schema, migrations, unknown: (found) => unknownFormat(path, found) },
    pragmas: 'PRAGMA synchronous = FULL; PRAGMA secure_delete = ON',
    inUse: (cause) => auditError(inUse, cause, 'in_use'),
  }
}

function checkpoint(database: Database): void {
  if (!database.checkpoint())
    throw auditError(
      'another process keeps reading the audit log; try again later',
      undefined,
      'in_use',
    )
}

function unknownFormat(path: string, found: number): NodeError {
  return auditError(
    `${path} has format ${found}, but this version of Myelin reads format ${formatVersion}`,
  )
}

function opening<Value>(path: string, work: () => Value): Value {
  try {
    return work()
  } catch (cause) {
    if (cause instanceof NodeError) throw cause
    throw auditError(`cannot open the audit log ${path}: ${describeError(cause)}`, cause)
  }
}

function damaged(path: string, what: string): NodeError {
  return auditError(
    `the audit log ${path} is damaged: ${what}; check it with "myelin audit verify"`,
  )
}

export function auditError(message: string, cause?: unknown, reason?: string): NodeError {
  return new NodeError('NODE_AUDIT', message, { kind: 'usage', cause, reason })
}
