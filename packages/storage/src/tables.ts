// The tables of a database of any format, as its file describes them.

import type { DatabaseSync } from 'node:sqlite'
import { checksumName } from './checksums.ts'

/** The names of its columns are quoted. */
export interface Table {
  readonly name: string
  readonly quoted: string
  /** With the rowid, unless one of them is that. */
  readonly columns: readonly { readonly name: string; readonly type: string }[]
  /** The order of its tree. */
  readonly key: readonly string[]
  /** The column that has a checksum. */
  readonly checked: string | undefined
}

interface ColumnRow {
  readonly name: string
  readonly type: string
  readonly pk: number
}

export function tablesOf(sqlite: DatabaseSync, schema = 'main'): Table[] {
  const list = sqlite.prepare(`SELECT name, wr FROM pragma_table_list
    WHERE schema = ? AND type = 'table' AND (name NOT LIKE 'sqlite%' OR name = 'sqlite_sequence')
    ORDER BY name = 'sqlite_sequence'`)
  const info = sqlite.prepare('SELECT name, type, pk FROM pragma_table_info(?, ?)')
  return list.all(schema).map((table) => {
    const name = String(table.name)
    const all = info.all(name, schema) as unknown as ColumnRow[]
    const primary = all.filter(({ pk }) => pk > 0).sort((one, other) => one.pk - other.pk)
    const isKeyed = table.wr === 1 || (primary.length === 1 && primary[0]?.type === 'INTEGER')
    const own = all.map(({ name, type }) => ({ name: quote(name), type }))
    return {
      name,
      quoted: quote(name),
      columns: isKeyed ? own : [{ name: 'rowid', type: 'INTEGER' }, ...own],
      key: table.wr === 1 ? primary.map(({ name }) => quote(name)) : ['rowid'],
      checked: own[all.findIndex(({ name }) => name === checksumName) - 1]?.name,
    }
  })
}

function quote(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}
