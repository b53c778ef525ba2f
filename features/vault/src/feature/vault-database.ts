// A vault in SQLite: the batches of all writers, and where the newest change of each entry is.
// Contents stay encrypted as they travelled.

import { describeError, utf8Decode, utf8Encode } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import {
  checksumOf,
  Database,
  damagedChecksum,
  explain,
  faultKindOf,
  GroupCommit,
  leaveMark,
  openRepairing,
  type Row,
  readMark,
  removeDamagedFile,
  type Statement,
} from '@myelin/storage'
import { VaultError } from '../errors.ts'
import type {
  Cell,
  JournalStep,
  LogEnd,
  NoteSeries,
  StoredBatch,
  StoredLog,
  StoredNote,
  VaultStore,
} from '../ports.ts'
import { sizeRecord, vaultFormat } from './vault-format.ts'

const markRecord = 'place'
const freeShareMax = 0.1
/** A file up to this size is written anew after each erasure. In a larger one, SQLite overwrites what is deleted. */
const smallPagesMax = 8192

const seriesNumbers: Record<NoteSeries, number> = { effects: 0, eras: 1 }

const batchColumns = 'place, log, seq, id, head, signature, content'
const selectBatches = `SELECT ${batchColumns} FROM batch`
const cellColumns = 'name, slot, stamp, place, at'
const cellsOfName = `SELECT ${cellColumns} FROM cell WHERE name = ?`

const lostBatches = `SELECT DISTINCT cell.place FROM cell LEFT JOIN batch ON batch.place = cell.place
  WHERE batch.id IS NULL OR batch.checksum = ${damagedChecksum}`

const keepCell = `INSERT INTO cell VALUES (?, ?, ?, ?, ?) ON CONFLICT DO UPDATE
  SET stamp = excluded.stamp, place = excluded.place, at = excluded.at WHERE excluded.stamp > stamp`

export class VaultDatabase implements VaultStore {
  readonly #database: Database
  readonly #commits: GroupCommit
  /** Whether the file is a copy of the one that this agent wrote last. */
  readonly isCopy: boolean
  /** After it, the file has to be opened again. */
  failure: Error | undefined
  /** The positions of the batches that a read has found damaged. */
  #damaged: readonly number[] = []
  /** By far the most frequent statement. */
  #keepCell: Statement | undefined
  #size: number
  /** Undefined until it is asked for. It stays true when the last update goes. */
  #hasUpdates: boolean | undefined
  #hasErased = false
  /** Written when the transaction ends, because each batch moves them. */
  readonly #ends = new Map<number, readonly LogEnd[]>()
  /** It is read again right after it was appended. */
  #last: StoredBatch | undefined
  #closing: Promise<void> | undefined

  private constructor(path: string, database: Database, failed: () => void) {
    this.#database = database
    database.checkpoint()
    const sizes =
      'SELECT max(batch.place) FROM batch UNION ALL SELECT value + 0 FROM record WHERE name = ?'
    this.#size = Math.max(...database.rows(sizes, [sizeRecord]).flat().map(Number))
    if (this.record(sizeRecord) !== undefined)
      this.#damaged = database.rows(lostBatches).flat() as number[]
    const mark = `${path}-place`
    const known = this.record(markRecord)
    this.isCopy = known !== undefined && utf8Decode(known) !== readMark(mark)
    if (known === undefined || this.isCopy) this.#keep(markRecord, utf8Encode(leaveMark(mark)))
    this.#commits = new GroupCommit({
      database: database.sqlite,
      path,
      flush: () => this.#writeEnds(),
      committed: () => () => {},
      failed: (cause) => {
        this.failure = vaultError(`the vault ${path} cannot be used`, cause)
        failed()
        return this.failure
      },
    })
    database.onDamage = (error) => this.#commits.fail(error)
  }

  /** Throws `NODE_VAULT`. */
  static open(path: string, failed: () => void = () => {}): VaultDatabase {
    return openRepairing(() => VaultDatabase.#open(path, failed))
  }

  static #open(path: string, failed: () => void): VaultDatabase {
    let database: Database | undefined
    try {
      database = Database.open(path, {
        access: 'one-writer',
        format: vaultFormat,
        pageBytes: 8192,
        // GroupCommit syncs the log instead.
        pragmas: `PRAGMA synchronous = NORMAL; PRAGMA wal_autocheckpoint = 8000;
          PRAGMA cache_size = -65536; PRAGMA secure_delete = ON`,
      })
      return new VaultDatabase(path, database, failed)
    } catch (cause) {
      database?.[Symbol.dispose]()
      throw vaultError(`cannot open the vault ${path}`, explain(path, cause))
    }
  }

  get size(): number {
    return this.#size
  }

  write(change: () => void): void {
    this.#commits.write(change)
  }

  settled(): Promise<void> {
    return this.#commits.settled()
  }

  async shrink(): Promise<void> {
    const { sqlite } = this.#database
    do await this.settled()
    while (sqlite.isOpen && sqlite.isTransaction)
    if (this.#closing !== undefined) return
    const pages = (name: string) => Number(this.#database.rows(`PRAGMA ${name}`)[0]?.[0])
    try {
      // This writes the whole file anew, and pages that are free are used again anyway.
      const isErasing = this.#hasErased && pages('page_count') <= smallPagesMax
      if (isErasing || pages('freelist_count') >= freeShareMax * pages('page_count'))
        sqlite.exec('VACUUM')
      if (this.#hasErased) removeDamagedFile(sqlite.location() as string)
      this.#hasErased = false
      this.#database.checkpoint()
    } catch (cause) {
      throw vaultError('old values are deleted, but the file of the vault cannot shrink', cause)
    }
  }

  get isClosed(): boolean {
    return this.#closing !== undefined
  }

  close(): Promise<void> {
    this.#closing ??= this.#commits.close().finally(() => this.#database[Symbol.dispose]())
    return this.#closing
  }

  record(name: string): Uint8Array | undefined {
    return this.#database.rows('SELECT value, checksum FROM record WHERE name = ?', [
      name,
    ])[0]?.[0] as Uint8Array
  }

  keepRecord(name: string, value: Uint8Array): void {
    this.#keep(name, value)
  }

  removeRecord(name: string): void {
    this.#database.run('DELETE FROM record WHERE name = ?', [name])
  }

  logs(): readonly StoredLog[] {
    const rows = this.#database.rows('SELECT number, writer, instance FROM log ORDER BY number')
    return rows.map(([number, writer, instance]) => {
      return { number, writer, instance } as StoredLog
    })
  }

  addLog({ number, writer, instance }: StoredLog): void {
    this.#database.run('INSERT INTO log VALUES (?, ?, ?)', [number, writer, instance])
  }

  ends(): readonly LogEnd[] {
    this.#commits.flush(() => this.#writeEnds())
    const rows = this.#database.rows('SELECT log, seq, id, stamp FROM log_end')
    return rows.map(([log, seq, id, stamp]) => ({ log, seq, id, stamp }) as LogEnd)
  }

  keepEnds(log: number, ends: readonly LogEnd[]): void {
    this.#commits.write(() => this.#ends.set(log, ends))
  }

  #writeEnds(): void {
    for (const [log, ends] of this.#ends) {
      this.#database.run('DELETE FROM log_end WHERE log = ?', [log])
      for (const { seq, id, stamp } of ends)
        this.#database.run('INSERT INTO log_end VALUES (?, ?, ?, ?)', [log, seq, id, stamp])
    }
    this.#ends.clear()
    this.#last = undefined
  }

  append(batch: StoredBatch): void {
    const { log, seq, id, head, signature, content } = batch
    this.#last = batch
    const values = [batch.place, log, seq, id, head, signature, content, checksumOf(content)]
    this.#database.run('INSERT INTO batch VALUES (?, ?, ?, ?, ?, ?, ?, ?)', values)
    this.#size = batch.place
  }

  replaceBatch({ place, log, seq, id, head, signature, content }: StoredBatch): void {
    const values = [place, log, seq, id, head, signature, content, checksumOf(content)]
    this.#hasErased = true
    this.#last = undefined
    // The pages that become free are used again.
    this.#database.run('INSERT OR REPLACE INTO batch VALUES (?, ?, ?, ?, ?, ?, ?, ?)', values)
  }

  removeBatch(place: number): void {
    this.#damaged = []
    this.#hasErased = true
    this.#last = undefined
    this.#database.run('DELETE FROM batch WHERE place = ?', [place])
    this.#database.run('DELETE FROM note WHERE series = 0 AND place = ? AND step = 0', [place])
  }

  batch(place: number): StoredBatch | undefined {
    if (this.#last?.place === place) return this.#last
    const [row] = this.#database.rows(`${selectBatches} WHERE place = ?`, [place])
    return row && batchOf(row)
  }

  get damaged(): number {
    this.#damaged = this.#damaged.filter((position) => !this.#isSound(position))
    return this.#damaged.length
  }

  requireBatch(position: number): void {
    if (this.#isSound(position)) return
    this.#damaged = [...new Set([...this.#damaged, position])]
    throw new VaultError(
      'VAULT_STORE',
      'the entry is damaged in this copy of the vault; "myelin vault check" gets it from another copy',
    )
  }

  ids(from: number, count: number): readonly Uint8Array[] {
    const sql = 'SELECT id FROM batch WHERE place >= ? AND place < ? ORDER BY place'
    return this.#database.rows(sql, [from, from + count]).map(([id]) => id as Uint8Array)
  }

  find(log: number, seq: number): readonly StoredBatch[] {
    const sql = `SELECT ${batchColumns} FROM batch WHERE log = ? AND seq = ?`
    return this.#database.rows(sql, [log, seq]).map(batchOf)
  }

  placesAfter(log: number, seq: number, limit: number): readonly number[] {
    const sql = 'SELECT place FROM batch WHERE log = ? AND seq > ? ORDER BY seq, place LIMIT ?'
    return this.#database.rows(sql, [log, seq, limit]).map(([place]) => place as number)
  }

  permitPlaces(log: number): readonly number[] {
    const sql = `SELECT place FROM batch WHERE log = ? AND substr(content, 1, 1) = x'02' ORDER BY place`
    return this.#database.rows(sql, [log]).map(([place]) => place as number)
  }

  note(series: NoteSeries, { place, step }: JournalStep): Uint8Array | undefined {
    const sql = 'SELECT value, checksum FROM note WHERE series = ? AND place = ? AND step = ?'
    return this.#database.rows(sql, [seriesNumbers[series], place, step])[0]?.[0] as Uint8Array
  }

  lastNote(series: NoteSeries, upTo: JournalStep): StoredNote | undefined {
    const sql = `SELECT place, step, value, checksum FROM note WHERE series = ? AND (place, step) <= (?, ?)
      ORDER BY place DESC, step DESC LIMIT 1`
    const [row] = this.#database.rows(sql, [seriesNumbers[series], upTo.place, upTo.step])
    return row && ({ place: row[0], step: row[1], value: row[2] } as StoredNote)
  }

  keepNote(series: NoteSeries, { place, step }: JournalStep, value: Uint8Array): void {
    const values = [seriesNumbers[series], place, step, value, checksumOf(value)]
    this.#database.run('INSERT OR REPLACE INTO note VALUES (?, ?, ?, ?, ?)', values)
  }

  removeNotesFrom(place: number): void {
    this.#database.run('DELETE FROM note WHERE series IN (0, 1) AND place >= ?', [place])
  }

  keyPage(number: number): Uint8Array | undefined {
    const sql = 'SELECT sealed FROM key_page WHERE number = ?'
    return this.#database.rows(sql, [number])[0]?.[0] as Uint8Array
  }

  keepKeyPage(number: number, sealed: Uint8Array | undefined): void {
    if (sealed === undefined) this.#database.run('DELETE FROM key_page WHERE number = ?', [number])
    else
      this.#database.run('INSERT OR REPLACE INTO key_page VALUES (?, ?, ?)', [
        number,
        sealed,
        checksumOf(sealed),
      ])
  }

  clearKeyPages(): void {
    this.#database.run('DELETE FROM key_page')
  }

  cells(name: Uint8Array, { hasUpdates = true } = {}): readonly Cell[] {
    const sql = hasUpdates ? cellsOfName : `${cellsOfName} AND slot >= 0`
    return this.#database.rows(sql, [name]).map(cellOf)
  }

  hasUpdates(): boolean {
    const sql = 'SELECT 1 FROM cell INDEXED BY cell_updates WHERE slot < 0 LIMIT 1'
    this.#hasUpdates ??= this.#database.rows(sql).length > 0
    return this.#hasUpdates
  }

  cell({ name, slot }: Pick<Cell, 'name' | 'slot'>): Cell | undefined {
    const [row] = this.#database.rows(`${cellsOfName} AND slot = ?`, [name, slot])
    return row && cellOf(row)
  }

  keepCell(cell: Cell): Cell {
    const { name, slot, stamp, place, at } = cell
    if (slot < 0) this.#hasUpdates = true
    this.#keepCell ??= this.#database.statement(keepCell)
    if (Number(this.#keepCell.run(name, slot, stamp, place, at).changes) > 0) return cell
    return this.cell(cell) as Cell
  }

  replaceCell({ name, slot, stamp, place, at }: Cell): void {
    if (slot < 0) this.#hasUpdates = true
    this.#database.run('INSERT OR REPLACE INTO cell VALUES (?, ?, ?, ?, ?)', [
      name,
      slot,
      stamp,
      place,
      at,
    ])
  }

  removeCell({ name, slot }: Pick<Cell, 'name' | 'slot'>): void {
    this.#database.run('DELETE FROM cell WHERE name = ? AND slot = ?', [name, slot])
  }

  *allCells(): Iterable<Cell> {
    const sql = `SELECT ${cellColumns} FROM cell ORDER BY name, slot`
    for (const row of this.#database.iterate(sql)) yield cellOf(row)
  }

  clearCells(): void {
    this.#database.run('DELETE FROM cell')
  }

  #isSound(position: number): boolean {
    const sql = 'SELECT 1 FROM batch WHERE batch.place = ? AND is_sound(content, checksum)'
    return this.#database.rows(sql, [position]).length > 0
  }

  #keep(name: string, value: Uint8Array): void {
    this.#database.run('INSERT OR REPLACE INTO record VALUES (?, ?, ?)', [
      name,
      value,
      checksumOf(value),
    ])
  }
}

function batchOf([place, log, seq, id, head, signature, content]: Row): StoredBatch {
  return { place, log, seq, id, head, signature, content } as StoredBatch
}

function cellOf([name, slot, stamp, place, at]: Row): Cell {
  return { name, slot, stamp, place, at } as Cell
}

function vaultError(message: string, cause: unknown): NodeError {
  const reason = faultKindOf(cause) === 'in-use' ? 'in_use' : undefined
  return new NodeError('NODE_VAULT', `${message}: ${describeError(cause)}`, { cause, reason })
}
