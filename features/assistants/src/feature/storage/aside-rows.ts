// Rows of the database that cannot be used. Each is kept in a table of the same form, such as
// `aside_lease` for `lease`, and named in the log.

import type { SQLInputValue } from 'node:sqlite'
import type { Logger } from '@myelin/base'
import { copyAside, type Database, moveAside } from '@myelin/storage'

export type MachineTable = 'seat' | 'owner' | 'machine' | 'lease' | 'news' | 'fact' | 'letter'
/** Columns with the values that find a row. */
type RowKey = Readonly<Record<string, SQLInputValue>>

export class AsideRows {
  /** Rows that were set aside since the file was opened, except rosters of machines that lost their rights. */
  damaged = 0
  readonly #database: Database
  readonly #logger: Logger

  constructor(database: Database, logger: Logger) {
    this.#database = database
    this.#logger = logger
  }

  /** Keeps a row as it is, before it is mended. */
  copy(table: MachineTable, key: RowKey, reason: string): void {
    copyAside(this.#database, { table, key, into: `aside_${table}` })
    this.damaged += 1
    this.#report(table, key, reason)
  }

  move(table: MachineTable, key: RowKey, reason: string): void {
    this.moveUndamaged(table, key, reason)
    this.damaged += 1
  }

  moveUndamaged(table: MachineTable, key: RowKey, reason: string): void {
    moveAside(this.#database, { table, key, into: `aside_${table}` })
    this.#report(table, key, reason)
  }

  #report(table: MachineTable, key: RowKey, reason: string): void {
    const [row, keptIn] = [Object.values(key).join(' '), `aside_${table}`]
    this.#logger.log('warn', 'assistants-row-set-aside', { table, row, reason, keptIn })
  }
}
