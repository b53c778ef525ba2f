// Whose name each assistant's is: the folder in which it worked, and the name that it asked for.
// None of it leaves the machine.

import type { DatabaseSync } from 'node:sqlite'

export interface SeatClaim {
  readonly name: string
  readonly wanted: string
  readonly folder: string
  /** The process of `myelin mcp`, and that of its client; 0 if they are not known. */
  readonly session: number
  readonly process: number
}

export class SeatClaims {
  readonly #database: DatabaseSync

  constructor(database: DatabaseSync) {
    this.#database = database
  }

  /** Damaged numbers are read as reals, which cannot throw. */
  all(): SeatClaim[] {
    const columns = 'name, wanted, folder, session * 1.0 AS session, process * 1.0 AS process'
    return this.#database
      .prepare(`SELECT ${columns} FROM seat_claim WHERE name IN (SELECT name FROM seat)`)
      .all() as unknown as SeatClaim[]
  }

  put({ name, wanted, folder, session, process }: SeatClaim): void {
    this.#database
      .prepare('INSERT OR REPLACE INTO seat_claim VALUES (?, ?, ?, ?, ?)')
      .run(name, wanted, folder, session, process)
  }

  forget(name: string): void {
    this.#database.prepare('DELETE FROM seat_claim WHERE name = ?').run(name)
  }
}
