// Brings a file to the format of its store. `user_version` holds the version of that.

import type { DatabaseSync, SQLInputValue } from 'node:sqlite'
import { damagedChecksum } from './checksums.ts'
import { repairTable } from './repair.ts'
import { tablesOf } from './tables.ts'

export type Row = readonly unknown[]

/** What a format needs of a database that is being opened. */
export interface Tables {
  readonly sqlite: DatabaseSync
  readonly version: number
  run(sql: string, values?: readonly SQLInputValue[]): number
  rows(sql: string, values?: readonly SQLInputValue[]): readonly Row[]
  transaction<Value>(work: () => Value): Value
}

export interface DatabaseFormat {
  /** Creates the tables of the present format. */
  readonly schema: string
  /** Writes the first rows, in the transaction that creates the tables. */
  fill?(database: Tables): void
  /** The SQL that brings a file from format 1 to 2, from 2 to 3, and so on. Their number decides the present format. */
  readonly migrations?: readonly string[]
  /** The error for a file of any other version. */
  unknown?(found: number): Error
  /**
   * The tables in which damage costs only single items. If it is confined to these and to indexes, the next
   * opening repairs the file.
   */
  readonly items?: readonly string[]
  /** Further tables in which that holds for a damaged value, but not for lost rows. */
  readonly itemValues?: readonly string[]
  /**
   * Makes the tables agree again after a repair, and deals with the rows that have `damagedChecksum`. By default,
   * those are deleted. `incomplete` names the tables that have lost rows.
   */
  reconcile?(database: Tables, incomplete: readonly string[]): void
}

export function migrate(database: Tables, format: DatabaseFormat): void {
  const { schema, fill, migrations = [], unknown } = format
  const version = migrations.length + 1
  const found = database.version
  if (found >= 0 && found < version)
    database.transaction(() => {
      // Another process may have done it while this one waited.
      if (database.version !== found) return
      if (found === 0) database.sqlite.exec(schema)
      else for (const step of migrations.slice(found - 1)) database.sqlite.exec(step)
      database.sqlite.exec(`PRAGMA user_version = ${version}`)
      if (found === 0) fill?.(database)
    })
  const reached = database.version
  if (reached !== version)
    throw unknown?.(reached) ?? new Error(`its format ${reached} is not known`)
}

export function finishRepair(database: Tables, format: DatabaseFormat): void {
  const isRepaired = () =>
    database.rows('SELECT 1 FROM sqlite_schema WHERE name = ?', [repairTable]).length > 0
  if (!isRepaired()) return
  database.transaction(() => {
    if (!isRepaired()) return
    const incomplete = database.rows(`SELECT incomplete FROM ${repairTable}`).flat() as string[]
    database.sqlite.exec(`DROP TABLE ${repairTable}`)
    if (format.reconcile !== undefined) return format.reconcile(database, incomplete)
    for (const { quoted, checked } of tablesOf(database.sqlite))
      if (checked !== undefined)
        database.sqlite.exec(`DELETE FROM ${quoted} WHERE checksum = ${damagedChecksum}`)
  })
}
