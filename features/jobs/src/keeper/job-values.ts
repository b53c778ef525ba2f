// The inputs, checkpoints, results, parts and journals of a keeper's jobs. They lie apart from the rows that change.

import type { SQLInputValue } from 'node:sqlite'
import { emptyBytes } from '@myelin/base'
import type { Database } from '@myelin/storage'
import { batchLength } from '../job-rules.ts'
import { entryKinds, type JournalEntry, type NewEntry } from '../journal.ts'
import { batchBytes, batchPartsMax, pageEntriesMax } from '../limits.ts'
import { decodeField, encodeField } from '../rpc/fields.ts'
import { partsField } from '../rpc/records.ts'

/** A row of `part` has the parts of one report, from the index `first` on. */
export const valuesSchema = `
  CREATE TABLE input (seq INTEGER PRIMARY KEY, value BLOB);
  CREATE TABLE checkpoint (seq INTEGER PRIMARY KEY, value BLOB);
  CREATE TABLE result (seq INTEGER PRIMARY KEY, proof BLOB NOT NULL, value BLOB);
  CREATE TABLE part (seq INTEGER NOT NULL, first INTEGER NOT NULL, parts BLOB NOT NULL, UNIQUE (seq, first))`

export const journalSchema = `
  CREATE TABLE journal (
    seq INTEGER NOT NULL, number INTEGER NOT NULL, kind INTEGER NOT NULL, name TEXT NOT NULL,
    at INTEGER NOT NULL, data BLOB, UNIQUE (seq, number))`

const fromIndex = `SELECT first, parts FROM part WHERE seq = ?1
  AND first >= (SELECT max(first) FROM part WHERE seq = ?1 AND first <= ?2) ORDER BY first`

/** The first column of each is `seq`. */
const orderTables = ['input', 'name']
const progressTables = ['checkpoint', 'result', 'part', 'journal']

export type Write = (sql: string, values: readonly SQLInputValue[]) => void

export class JobValues {
  readonly #database: Database
  readonly #write: Write

  constructor(database: Database, write: Write) {
    this.#database = database
    this.#write = write
  }

  input(seq: number): Uint8Array {
    return bytesOf(this.#row('SELECT value FROM input WHERE seq = ?', seq)[0])
  }

  checkpoint(seq: number): Uint8Array {
    return bytesOf(this.#row('SELECT value FROM checkpoint WHERE seq = ?', seq)[0])
  }

  result(seq: number): { readonly result: Uint8Array; readonly proof: Uint8Array } {
    const [value, proof] = this.#row('SELECT value, proof FROM result WHERE seq = ?', seq)
    return { result: bytesOf(value), proof: bytesOf(proof) }
  }

  /** One batch. `index` has to be below the number of parts. */
  parts(seq: number, index: number): readonly Uint8Array[] {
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
    if (parts.length === 0) throw new Error('parts of a job are missing')
    return parts.slice(0, batchLength(parts))
  }

  /** One batch of the journal. */
  entries(seq: number, index: number): readonly JournalEntry[] {
    const sql =
      'SELECT kind, name, at, data FROM journal WHERE seq = ? AND number >= ? ORDER BY number'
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
    const sql = `SELECT kind, name, iif(kind IN (?, ?), data, NULL) FROM journal WHERE seq = ? AND number >= ?`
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
      const row = [seq, first + at, entryKinds.indexOf(kind), name, atMs]
      this.#write('INSERT INTO journal VALUES (?, ?, ?, ?, ?, ?)', [
        ...row,
        kind === 'child' ? null : data,
      ])
    }
  }

  putInput(seq: number, value: Uint8Array): void {
    this.#write('INSERT INTO input VALUES (?, ?)', [seq, value])
  }

  putCheckpoint(seq: number, value: Uint8Array): void {
    this.#write('REPLACE INTO checkpoint VALUES (?, ?)', [seq, value])
  }

  putResult(seq: number, value: Uint8Array, proof: Uint8Array): void {
    this.#write('INSERT INTO result VALUES (?, ?, ?)', [seq, proof, value])
  }

  putParts(seq: number, first: number, parts: readonly Uint8Array[]): void {
    if (parts.length > 0)
      this.#write('INSERT INTO part VALUES (?, ?, ?)', [seq, first, encodeField(partsField, parts)])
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
  }

  #row(sql: string, seq: number): readonly unknown[] {
    const [row] = this.#database.rows(sql, [seq])
    if (row === undefined) throw new Error('a value of a job is missing')
    return row
  }
}

/** SQLite may store an empty array as NULL. */
function bytesOf(value: unknown): Uint8Array {
  return (value as Uint8Array | null) ?? emptyBytes
}

function unpack(packed: unknown): readonly Uint8Array[] {
  const parts = decodeField(partsField, bytesOf(packed))
  if (parts === undefined) throw new Error('parts of a job are damaged')
  return parts
}
