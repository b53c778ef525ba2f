// Copies all that is readable from a damaged database into a new one. A row whose value is damaged stays, with
// a checksum that says so, because its store has to know which item that was.

import { DatabaseSync } from 'node:sqlite'
import { damagedChecksum, defineChecksums } from './checksums.ts'
import { type Table, tablesOf } from './tables.ts'

/** What a repair could not save, by the names of tables. */
export interface Losses {
  /** The number of rows whose value is damaged. */
  readonly damaged: Readonly<Record<string, number>>
  /** Rows of these are missing. Nothing says how many. */
  readonly incomplete: readonly string[]
}

const rowidMax = 2n ** 63n - 1n
const placeholders: Readonly<Record<string, string>> = { BLOB: "x''", TEXT: "''" }

/** Throws if the description of the tables cannot be read. */
export function salvage(from: string, to: string): Losses {
  using sqlite = new DatabaseSync(to, { enableForeignKeyConstraints: false })
  sqlite.prepare('ATTACH ? AS old').run(from)
  const pragma = (name: string) =>
    Object.values(sqlite.prepare(`PRAGMA old.${name}`).get() ?? {})[0]
  sqlite.exec(`PRAGMA main.page_size = ${pragma('page_size')}; PRAGMA main.journal_mode = MEMORY;
    PRAGMA main.synchronous = OFF; PRAGMA main.secure_delete = ON;
    PRAGMA main.user_version = ${pragma('user_version')}`)
  defineChecksums(sqlite)
  const schema = sqlite
    .prepare("SELECT type, sql FROM old.sqlite_schema WHERE name NOT LIKE 'sqlite%' ORDER BY rowid")
    .all()
  for (const { type, sql } of schema) if (type !== 'trigger') sqlite.exec(String(sql))
  const damaged: Record<string, number> = {}
  const incomplete: string[] = []
  for (const table of tablesOf(sqlite, 'old')) {
    if (!new TableCopy(sqlite, table).run()) incomplete.push(table.name)
    if (table.checked === undefined) continue
    const mark = `UPDATE main.${table.quoted} SET checksum = ${damagedChecksum}
      WHERE NOT is_sound(${table.checked}, checksum)`
    const count = Number(sqlite.prepare(mark).run().changes)
    if (count > 0) damaged[table.name] = count
  }
  for (const { type, sql } of schema) if (type === 'trigger') sqlite.exec(String(sql))
  return { damaged, incomplete }
}

class TableCopy {
  readonly #sqlite: DatabaseSync
  readonly #table: Table
  readonly #names: string
  #isWhole = true

  constructor(sqlite: DatabaseSync, table: Table) {
    this.#sqlite = sqlite
    this.#table = table
    this.#names = table.columns.map(({ name }) => name).join()
  }

  /** Returns whether all rows are there. */
  run(): boolean {
    const hasEnded = this.#scan('ASC')
    const { quoted, key, columns } = this.#table
    if (!hasEnded && key[0] === 'rowid') this.#skipAhead()
    else if (!hasEnded) this.#scan('DESC')
    // SQLite reads zeros in a page as such a row.
    const isEmpty = columns.map(({ name }) => `ifnull(${name}, 0) IS 0`).join(' AND ')
    const empty =
      key[0] === 'rowid' &&
      this.#sqlite.prepare(`DELETE FROM main.${quoted} WHERE rowid = 0 AND ${isEmpty}`).run()
        .changes
    return hasEnded && this.#isWhole && !empty
  }

  /** Returns whether it has reached the end. It counts rows, since a search by key may read a damaged neighbour. */
  #scan(order: 'ASC' | 'DESC', where = ''): boolean {
    const { quoted, key } = this.#table
    const rows = `FROM old.${quoted} NOT INDEXED ${where} ORDER BY ${key.map((one) => `${one} ${order}`)}`
    for (let at = 0; ; at += 1) {
      const { count, hasEnded } = this.#readable(
        `SELECT ${this.#names} ${rows} LIMIT -1 OFFSET ${at}`,
      )
      this.#copy(rows, at, count)
      at += count
      if (hasEnded) return true
      if (!this.#copyRest(`${rows} LIMIT 1 OFFSET ${at}`)) return false
    }
  }

  /** A row with other bytes may break a constraint, which must not cost the rows around it. */
  #copy(rows: string, at: number, count: number): void {
    if (count === 0 || this.#insert(`${this.#names} ${rows} LIMIT ${count} OFFSET ${at}`)) return
    if (count === 1) this.#isWhole = false
    const half = Math.floor(count / 2)
    if (half === 0) return
    this.#copy(rows, at, half)
    this.#copy(rows, at + half, count - half)
  }

  /** Copies the readable columns of a row. Returns false if there is no such row, because its page is damaged. */
  #copyRest(row: string): boolean {
    const { columns, checked } = this.#table
    const isReadable = (name: string) => this.#readable(`SELECT ${name} ${row}`).count > 0
    if (!isReadable('1')) return false
    const value = ({ name, type }: Table['columns'][number]) => {
      if (name === '"checksum"') return damagedChecksum
      return isReadable(name) ? name : (placeholders[type] ?? 0)
    }
    if (checked === undefined || !this.#insert(`${columns.map(value)} ${row}`))
      this.#isWhole = false
    return true
  }

  /** Reads the rows between several damaged pages: it begins ever further behind the last readable one. */
  #skipAhead(): void {
    const last = this.#sqlite.prepare(`SELECT max(rowid) AS id FROM main.${this.#table.quoted}`, {
      readBigInts: true,
    })
    let start = (last.get()?.id as bigint | null) ?? 0n
    for (let step = 1n; start + step <= rowidMax; step *= 2n) {
      const from = start + step
      const hasEnded = this.#scan('ASC', `WHERE rowid >= ${from}`)
      const reached = (last.get()?.id as bigint | null) ?? 0n
      // The rows that the step has passed over.
      if (hasEnded || reached >= from)
        this.#scan('DESC', `WHERE rowid > ${start} AND rowid < ${from}`)
      if (hasEnded) return
      if (reached >= from) [start, step] = [reached, 1n]
    }
  }

  #readable(query: string): { readonly count: number; readonly hasEnded: boolean } {
    let count = 0
    try {
      for (const _ of this.#sqlite.prepare(query, { readBigInts: true }).iterate()) count += 1
      return { count, hasEnded: true }
    } catch (error) {
      requireDamage(error)
      return { count, hasEnded: false }
    }
  }

  #insert(select: string): boolean {
    try {
      this.#sqlite.exec(
        `INSERT OR REPLACE INTO main.${this.#table.quoted} (${this.#names}) SELECT ${select}`,
      )
      return true
    } catch (error) {
      requireDamage(error)
      return false
    }
  }
}

/** A full disk must not pass for lost rows. CONSTRAINT and MISMATCH are about a row with other bytes. */
function requireDamage(error: unknown): void {
  const code = Number((error as { readonly errcode?: number }).errcode) & 0xff
  if (![11, 19, 20].includes(code)) throw error
}
