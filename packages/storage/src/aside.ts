// Rows that a store cannot use are kept in another table of its file, so that the other rows go on.

import type { SQLInputValue } from 'node:sqlite'
import { checksumName } from './checksums.ts'
import type { Tables } from './database-format.ts'

export interface AsideRows {
  readonly table: string
  /** Columns with the values that find the rows. */
  readonly key: Readonly<Record<string, SQLInputValue>>
  /** If it does not exist, it gets the columns of `table` without the checksum, which a row may not match. */
  readonly into: string
  /** Values for columns that only `into` has. */
  readonly more?: Readonly<Record<string, SQLInputValue>>
}

export function copyAside(database: Tables, { table, key, into, more = {} }: AsideRows): void {
  const columnsOf = (name: string, condition: string): string[] =>
    database
      .rows(`SELECT name FROM pragma_table_info(?) WHERE ${condition}`, [name])
      .flat()
      .map(String)
  const own = columnsOf(table, `name != '${checksumName}'`)
  database.sqlite.exec(`CREATE TABLE IF NOT EXISTS ${into} AS SELECT ${own} FROM ${table} LIMIT 0`)
  // A key of `into` numbers its own rows.
  const columns = columnsOf(into, 'pk = 0')
  const selected = columns.map((name) => (name in more ? '?' : name))
  const given = columns.flatMap((name) => (name in more ? [more[name] ?? null] : []))
  const sql = `INSERT INTO ${into} (${columns}) SELECT ${selected} FROM ${table} ${whereOf(key)}`
  database.run(sql, [...given, ...Object.values(key)])
}

/** Call it in a transaction, so that a crash leaves no copy twice. */
export function moveAside(database: Tables, rows: AsideRows): void {
  copyAside(database, rows)
  database.run(`DELETE FROM ${rows.table} ${whereOf(rows.key)}`, Object.values(rows.key))
}

function whereOf(key: AsideRows['key']): string {
  return `WHERE ${Object.keys(key)
    .map((column) => `${column} = ?`)
    .join(' AND ')}`
}
