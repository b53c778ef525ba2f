// Rows of the database that cannot be used. Each is kept in a table of the same form, such as
// `aside_lease` for `lease`, and named in the log.

import type { DatabaseSync, SQLInputValue } from 'node:sqlite'
import type { Logger } from '@myelin/base'

export type MachineTable = 'seat' | 'owner' | 'machine' | 'lease' | 'news' | 'fact' | 'letter'
/** Columns with the values that find a row. */
type RowKey = Readonly<Record<string, SQLInputValue>>

export class AsideRows {
  /** Rows that were set aside since the file was opened, except rosters of machines that lost their rights. */
  damaged = 0
  readonly #database: DatabaseSync
  readonly #logger: Logger

  constructor(database: DatabaseSync, logger: Logger) {
    this.#database = database
    this.#logger = logger
  }

  /** Keeps a row as it is, before it is mended. */
  copy(table: MachineTable, key: RowKey, reason: string): void {
    const keptIn = `aside_${table}`
    this.#database.exec(
      `CREATE TABLE IF NOT EXISTS ${keptIn} AS SELECT ${this.#columnsOf(table)} FROM ${table} WHERE 0`,
    )
    this.#run(`INSERT INTO ${keptIn} SELECT ${this.#columnsOf(keptIn)} FROM ${table}`, key)
    if (!/not (?:trusted|accepted)$/.test(reason)) this.damaged += 1
    const row = Object.values(key).join(' ')
    this.#logger.log('warn', 'assistants-row-set-aside', { table, row, reason, keptIn })
  }

  move(table: MachineTable, key: RowKey, reason: string): void {
    this.copy(table, key, reason)
    this.#run(`DELETE FROM ${table}`, key)
  }

  /** A row that is set aside has no checksum, which it may not match. */
  #columnsOf(table: string): string {
    const sql =
      "SELECT group_concat(name) AS names FROM pragma_table_info(?) WHERE name != 'checksum'"
    return String(this.#database.prepare(sql).get(table)?.names)
  }

  #run(sql: string, key: RowKey): void {
    const where = Object.keys(key).map((column) => `${column} = ?`)
    this.#database.prepare(`${sql} WHERE ${where.join(' AND ')}`).run(...Object.values(key))
  }
}
