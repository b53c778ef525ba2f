// The inputs, checkpoints, results, parts and journals of a keeper's jobs. They lie apart from the rows that change.

import type { SQLInputValue } from 'node:sqlite'
import { emptyBytes } from '@myelin/base'
import { checksumOf, type Database, damage } from '@myelin/storage'
import { jobError } from '../errors.ts'
import { batchLength } from '../job-rules.ts'
import { entryKinds, type JournalEntry, type NewEntry } from '../journal.ts'
import { batchBytes, batchPartsMax, pageEntriesMax } from '../limits.ts'
import { decodeField, encodeField } from '../rpc/fields.ts'
import { partsField } from '../rpc/records.ts'

/** A row of `part` has the parts of one report, from the index `first` on. */
export const valuesSchema = `
  CREATE TABLE input (seq INTEGER PRIMARY KEY, value BLOB, checksum INTEGER);
  CREATE TABLE checkpoint (seq INTEGER PRIMARY KEY, value BLOB, checksum INTEGER);
  CREATE TABLE result (seq INTEGER PRIMARY KEY, proof BLOB NOT NULL, value BLOB, checksum INTEGER);
  CREATE TABLE part (
    seq INTEGER NOT NULL, first INTEGER NOT NULL, parts BLOB NOT NULL, checksum INTEGER, UNIQUE (seq, first));
  CREATE TABLE journal (
    seq INTEGER NOT NULL, number INTEGER NOT NULL, kind INTEGER NOT NULL, name TEXT NOT NULL,
    at INTEGER NOT NULL, data BLOB, checksum INTEGER, UNIQUE (seq, number))`

const fromIndex = `SELECT first, parts, checksum FROM part WHERE seq = ?1
  AND first >= (SELECT max(first) FROM part WHERE seq = ?1 AND first <= ?2) ORDER BY first`

/** The first column of each is `seq`. */
const orderTables = ['input', 'name']
const progressTables = ['checkpoint', 'result', 'part', 'journal']

export type Write = (sql: string, values: readonly SQLInputValue[]) => void

export class JobValues {
  readonly #database: Database
  readonly #write: Write
  /** For each job that damage has hit, the tables of the values that it has lost. */
  readonly #lost = new Map<number, string[]>()

  constructor(database: Database, write: Write) {
    this.#database = database
    this.#write = write
    for (const [seq, table] of database.rows('SELECT seq, what FROM lost'))
      this.#lost.set(Number(seq), [...(this.#lost.get(Number(seq)) ?? []), String(table)])
  }

  hasLost(seq: number): boolean {
    return this.#lost.has(seq)
  }

  /** Throws `JOB_DEAD` if the job has lost values, or those of one table. */
  requireWhole(seq: number, table?: string): void {
    const lost = this.#lost.get(seq)
    if (lost === undefined || (table !== undefined && !lost.includes(table))) return
    throw jobError(
      'JOB_DEAD',
      `damage in the keeper's file has destroyed the job's ${table ?? lost[0]}`,
    )
  }

  input(seq: number): Uint8Array {
    return bytesOf(this.#row('input', 'SELECT value, checksum FROM input WHERE seq = ?', seq)[0])
  }

  checkpoint(seq: number): Uint8Array {
    const sql = 'SELECT value, checksum FROM checkpoint WHERE seq = ?'
    return bytesOf(this.#row('checkpoint', sql, seq)[0])
  }

  result(seq: number): { readonly result: Uint8Array; readonly proof: Uint8Array } {
    const sql = 'SELECT proof, value, checksum FROM result WHERE seq = ?'
    const [proof, value] = this.#row('result', sql, seq)
    return { result: bytesOf(value), proof: bytesOf(proof) }
  }

  /** One batch. `index` has to be below the number of parts. */
  parts(seq: number, index: number): readonly Uint8Array[] {
    this.requireWhole(seq, 'part')
    const parts: Uint8Array[] = []
    let bytes = 0
    for (const [first, packed] of this.#database.iterate(fromIndex, [seq, index])) {
      const rest = unpack(packed).slice(Math.max(0, index - Number(first)))
      for (const part of rest) {
        parts.push(part)
        bytes += part.length
      }
      if (bytes >= batchBytes || parts.length >= batchPartsMax) break
    }
    if (parts.length === 0) throw damage('parts of a job are missing')
    return parts.slice(0, batchLength(parts))
  }

  /** One batch of the journal. */
  entries(seq: number, index: number): readonly JournalEntry[] {
    this.requireWhole(seq, 'journal')
    const sql =
      'SELECT kind, name, at, data, checksum FROM journal WHERE seq = ? AND number >= ? ORDER BY number'
    const entries: JournalEntry[] = []
    let bytes = 0
    for (const [kind, name, atMs, stored] of this.#database.iterate(sql, [seq, index])) {
      const data = bytesOf(stored)
      entries.push({ kind: entryKinds[Number(kind)], name, atMs, data } as JournalEntry)
      bytes += data.length
      if (bytes >= batchBytes || entries.length >= pageEntriesMax) break
    }
    return entries
  }

  /** The journal from this index on, with data only for messages and failures. */
  heads(seq: number, index: number): readonly NewEntry[] {
    this.requireWhole(seq, 'journal')
    const sql = `SELECT kind, name, iif(kind IN (?1, ?2), data), iif(kind IN (?1, ?2), checksum, ${checksumOf(null)}) AS checksum
      FROM journal WHERE seq = ?3 AND number >= ?4`
    const kinds = [entryKinds.indexOf('message'), entryKinds.indexOf('failure')]
    return this.#database
      .rows(sql, [...kinds, seq, index])
      .map(
        ([kind, name, data]) =>
          ({ kind: entryKinds[Number(kind)], name, data: bytesOf(data) }) as NewEntry,
      )
  }

  /** A child has its own copy of its input. */
  putEntries(seq: number, first: number, entries: readonly JournalEntry[]): void {
    for (const [at, { kind, name, atMs, data }] of entries.entries()) {
      const value = kind === 'child' ? null : data
      const row = [seq, first + at, entryKinds.indexOf(kind), name, atMs, value, checksumOf(value)]
      this.#write('INSERT INTO journal VALUES (?, ?, ?, ?, ?, ?, ?)', row)
    }
  }

  putInput(seq: number, value: Uint8Array): void {
    this.#write('INSERT INTO input VALUES (?, ?, ?)', [seq, value, checksumOf(value)])
  }

  putCheckpoint(seq: number, value: Uint8Array): void {
    this.#write('REPLACE INTO checkpoint VALUES (?, ?, ?)', [seq, value, checksumOf(value)])
  }

  putResult(seq: number, value: Uint8Array, proof: Uint8Array): void {
    this.#write('INSERT INTO result VALUES (?, ?, ?, ?)', [seq, proof, value, checksumOf(value)])
  }

  putParts(seq: number, first: number, parts: readonly Uint8Array[]): void {
    if (parts.length === 0) return
    const packed = encodeField(partsField, parts)
    this.#write('INSERT INTO part VALUES (?, ?, ?, ?)', [seq, first, packed, checksumOf(packed)])
  }

  /** Keeps the parts before `index`. */
  cutParts(seq: number, index: number): void {
    const [[first, packed] = []] = this.#database.rows(`${fromIndex} LIMIT 1`, [seq, index])
    this.#write('DELETE FROM part WHERE seq = ? AND first >= ?', [seq, Number(first)])
    this.putParts(seq, Number(first), unpack(packed).slice(0, index - Number(first)))
  }

  /** Replaces the values of a job with those that it has in another file. */
  copy(
    source: JobValues,
    {
      from,
      to,
      hasOrder,
    }: { readonly from: number; readonly to: number; readonly hasOrder: boolean },
  ): void {
    for (const table of hasOrder ? progressTables : [...orderTables, ...progressTables]) {
      this.#write(`DELETE FROM ${table} WHERE seq = ?`, [to])
      for (const row of source.#database.iterate(`SELECT * FROM ${table} WHERE seq = ?`, [from])) {
        const values = row.with(0, to) as SQLInputValue[]
        this.#write(`INSERT INTO ${table} VALUES (${values.map(() => '?').join()})`, values)
      }
    }
  }

  delete(seq: number): void {
    for (const table of [...orderTables, ...progressTables])
      this.#write(`DELETE FROM ${table} WHERE seq = ?`, [seq])
    if (this.#lost.delete(seq)) this.#write('DELETE FROM lost WHERE seq = ?', [seq])
  }

  #row(table: string, sql: string, seq: number): readonly unknown[] {
    this.requireWhole(seq, table)
    const [row] = this.#database.rows(sql, [seq])
    if (row === undefined) throw damage(`the ${table} of a job is missing`)
    return row
  }
}

/** SQLite may store an empty array as NULL. */
function bytesOf(value: unknown): Uint8Array {
  return (value as Uint8Array | null) ?? emptyBytes
}

export function countParts(packed: unknown): number {
  return unpack(packed).length
}

function unpack(packed: unknown): readonly Uint8Array[] {
  const parts = decodeField(partsField, bytesOf(packed))
  if (parts === undefined) throw damage('parts of a job are malformed')
  return parts
}
