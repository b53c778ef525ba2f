// The rows of a register as they travel between its replicas: JSON, with bytes in base64url. Each
// replica numbers its certificates itself, and the events for its audit log stay with it.

import { base64urlDecode, base64urlEncode, parseBoundedJson, utf8Length } from '@myelin/base'
import type { Database } from '@myelin/storage'
import { MembersError } from '../errors.ts'
import { blockBytesMax } from '../limits.ts'

const formatVersion = 1

/** The first `keyLength` columns identify a row. A table refers only to those above it. */
export const tables = {
  settings: { keyLength: 1, columns: ['name', 'value'] },
  issuers: {
    keyLength: 1,
    columns: [
      ...['label', 'family', 'generation', 'created_ms', 'chain', 'settings'],
      ...['distrusted_ms', 'list_number', 'revocations'],
    ],
  },
  certificates: {
    keyLength: 1,
    columns: [
      ...['serial', 'issuer', 'profile', 'subject', 'certificate'],
      ...['issued_ms', 'not_after_ms', 'revoked_ms', 'reason'],
    ],
  },
  lists: {
    keyLength: 2,
    columns: ['issuer', 'number', 'this_update_ms', 'next_update_ms', 'revocations', 'list'],
  },
  tokens: { keyLength: 1, columns: ['hash', 'expires_ms', 'grants', 'used_by', 'serial'] },
  bundles: { keyLength: 1, columns: ['generation', 'text'] },
} as const satisfies Record<string, { keyLength: number; columns: readonly string[] }>

export type Table = keyof typeof tables
export type Cell = string | number | Uint8Array | null
export type Row = Readonly<Record<string, Cell>>

export interface RowChange {
  readonly table: Table
  readonly key: readonly Cell[]
  /** Undefined if the row is deleted. */
  readonly row: Row | undefined
}

export const tableNames: readonly Table[] = Object.keys(tables) as Table[]
const byteColumns: readonly string[] = ['serial', 'certificate', 'list', 'hash', 'used_by']

export function keyColumnsOf(table: Table): readonly string[] {
  return tables[table].columns.slice(0, tables[table].keyLength)
}

/** Returns a text that is the same for all changes of one row. */
export function rowIdOf({ table, key }: Omit<RowChange, 'row'>): string {
  return JSON.stringify([table, ...key.map(encodeCell)])
}

export function readRow(database: Database, table: Table, key: readonly Cell[]): Row | undefined {
  const sql = `SELECT * FROM ${table} WHERE ${keyCondition(table)}`
  return database.statement(sql).get(...key) as Row | undefined
}

/** Returns the rows in the order of their insertion. `condition` is SQL with one `?` for each value. */
export function readRows(
  database: Database,
  table: Table,
  condition = 'true',
  ...values: readonly Cell[]
): RowChange[] {
  const sql = `SELECT * FROM ${table} WHERE ${condition} ORDER BY rowid`
  return (database.statement(sql).all(...values) as Row[]).map((row) => {
    return { table, key: keyColumnsOf(table).map((column) => row[column] as Cell), row }
  })
}

export function writeRow(database: Database, { table, key, row }: RowChange): void {
  const { columns } = tables[table]
  if (row === undefined) {
    database.run(`DELETE FROM ${table} WHERE ${keyCondition(table)}`, key)
    return
  }
  const updates = columns.map((column) => `${column} = excluded.${column}`)
  const sql = `INSERT INTO ${table} (${columns}) VALUES (${columns.map(() => '?')})
    ON CONFLICT (${keyColumnsOf(table)}) DO UPDATE SET ${updates}`
  database.run(
    sql,
    columns.map((column) => row[column] as Cell),
  )
}

export function encodeChange({ table, key, row }: RowChange): string {
  const cells = row ? tables[table].columns.map((column) => row[column] as Cell) : key
  return JSON.stringify([table, ...cells.map(encodeCell)])
}

/** Returns at least one block. */
export function encodeBlocks(changes: readonly RowChange[]): string[] {
  const groups: string[][] = [[]]
  let bytes = 0
  for (const text of changes.map(encodeChange)) {
    const size = utf8Length(text) + 1
    if (bytes > 0 && bytes + size > blockBytesMax / 2) {
      groups.push([])
      bytes = 0
    }
    groups.at(-1)?.push(text)
    bytes += size
  }
  return groups.map((texts) => `[${[formatVersion, ...texts]}]`)
}

/** Throws `register_invalid`. The tables are strict, so they check the types of the cells. */
export function decodeBlock(block: string): RowChange[] {
  const json = parseBoundedJson(block)
  const [version, ...changes]: unknown[] = json.ok && Array.isArray(json.value) ? json.value : []
  if (version !== formatVersion) throw invalidChange('it is malformed, or of a later version')
  return changes.map(decodeChange)
}

/** The error for a change that no replica accepts. */
export function invalidChange(reason: string, cause?: unknown): MembersError {
  const says = `the cluster holds a change of the register that this replica refuses (${reason}); if a member is faulty, remove it, and run "myelin ca replicate --overwrite" at the member with the newest replica`
  return new MembersError({ fault: 'register_invalid', says }, cause)
}

function decodeChange(change: unknown): RowChange {
  const [name, ...written]: unknown[] = Array.isArray(change) ? change : []
  const table = tableNames.find((one) => one === name)
  if (table === undefined) throw invalidChange('an unknown table')
  const { columns, keyLength } = tables[table]
  if (written.length !== keyLength && written.length !== columns.length)
    throw invalidChange('a malformed row')
  const cells = written.map((cell, at) => decodeCell(columns[at] as string, cell))
  const key = cells.slice(0, keyLength)
  if (key.includes(null)) throw invalidChange('a row without a key')
  if (cells.length === keyLength) return { table, key, row: undefined }
  const row = Object.fromEntries(columns.map((column, at) => [column, cells[at] as Cell]))
  return { table, key, row }
}

function encodeCell(cell: Cell): string | number | null {
  return cell instanceof Uint8Array ? base64urlEncode(cell) : cell
}

function decodeCell(column: string, cell: unknown): Cell {
  if (cell === null || Number.isSafeInteger(cell)) return cell as number | null
  const isText = typeof cell === 'string'
  const decoded = isText && byteColumns.includes(column) ? base64urlDecode(cell) : cell
  if (!isText || decoded === undefined) throw invalidChange('a malformed cell')
  return decoded as Cell
}

function keyCondition(table: Table): string {
  return keyColumnsOf(table)
    .map((column) => `${column} = ?`)
    .join(' AND ')
}
