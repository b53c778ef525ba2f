// Agents and message types in the tables of mail. Each has a number, which the rows contain. Only
// those that were used lately are in memory.

import type { Database } from '@myelin/storage'

const cachedMax = 1024

export class Names {
  readonly #database: Database
  readonly #table: 'peer' | 'type'
  /** 0 for a name that the table lacks. */
  readonly #numbers = new Map<string, number>()
  readonly #names = new Map<number, string>()
  #last: number

  constructor(database: Database, table: 'peer' | 'type') {
    this.#database = database
    this.#table = table
    this.#last = Number(database.rows(`SELECT max(number) FROM ${table}`)[0]?.[0] ?? 0)
  }

  get numbers(): readonly number[] {
    return this.#database.rows(`SELECT number FROM ${this.#table}`).map(([one]) => Number(one))
  }

  has(name: string): boolean {
    return this.#find(name) > 0
  }

  /** Runs within a transaction, because a new name is written. */
  number(name: string): number {
    const known = this.#find(name)
    if (known > 0) return known
    const [table, number] = [this.#table, this.#last + 1]
    // A short table needs no index. Versions that do not know of it keep it up to date.
    if (number > cachedMax)
      this.#database.run(`CREATE INDEX IF NOT EXISTS ${table}_name ON ${table} (name)`, [])
    this.#database.run(`INSERT INTO ${table} VALUES (?, ?)`, [number, name])
    this.#last = number
    cache(this.#names, number, name)
    return cache(this.#numbers, name, number)
  }

  name(number: number): string {
    const known = this.#names.get(number)
    if (known !== undefined) return known
    const [row] = this.#database.rows(`SELECT name FROM ${this.#table} WHERE number = ?`, [number])
    return cache(this.#names, number, String(row?.[0] ?? ''))
  }

  #find(name: string): number {
    const known = this.#numbers.get(name)
    if (known !== undefined) return known
    const [row] = this.#database.rows(`SELECT max(number) FROM ${this.#table} WHERE name = ?`, [
      name,
    ])
    return cache(this.#numbers, name, Number(row?.[0] ?? 0))
  }
}

/** Unlike with a `RecentMap`, a hit costs one lookup. There are several for each mail. */
function cache<Key, Value>(map: Map<Key, Value>, key: Key, value: Value): Value {
  if (map.size >= cachedMax) map.clear()
  map.set(key, value)
  return value
}
