// One document in the database of a home (home-database.ts), as one process sees it. Changes of
// other processes are found by the numbers of the entries, so reading them costs only as much as
// there are changes.

import type { SQLInputValue } from 'node:sqlite'
import type { SharedEntries } from '@myelin/base'
import { checksumOf } from '@myelin/storage'

/**
 * Number of removals that are remembered for processes that look for changes. A process that has
 * missed more reads everything again.
 */
export const removalsMax = 4096

export interface TableAccess {
  /** This number differs after a change by another connection. */
  version(): number
  all(sql: string, values: readonly SQLInputValue[]): readonly (readonly unknown[])[]
  write<Value>(change: () => Value): Value
  durable(): Promise<void>
}

export class HomeEntries implements SharedEntries {
  readonly #document: string
  readonly #table: TableAccess
  /** Entries that the caller knows. */
  readonly #known = new Set<string>()
  /** Numbers of this process's own changes since the last check. */
  readonly #own = new Set<number>()
  #version = -1
  #seen = 0

  constructor(document: string, table: TableAccess) {
    this.#document = document
    this.#table = table
  }

  changes(): ReadonlyMap<string, string | undefined> {
    const version = this.#table.version()
    const changes = new Map<string, string | undefined>()
    if (version === this.#version) return changes
    const rows = this.#rowsAfter(this.#seen)
    this.#version = version
    for (const [number, , key, text] of rows) {
      this.#seen = Number(number)
      if (!this.#own.has(this.#seen)) this.#note(changes, String(key), text)
    }
    this.#own.clear()
    if (this.#known.size !== this.#count()) this.#readAll(changes)
    return changes
  }

  async put(
    key: string,
    text: string,
    { isKnown }: { readonly isKnown: boolean },
  ): Promise<boolean> {
    const isPut = this.#table.write(() => {
      if (isKnown && !this.#has(key)) return false
      this.#change(key, text)
      return true
    })
    if (!isPut) return false
    this.#known.add(key)
    await this.#table.durable()
    return true
  }

  remove(key: string): { readonly wasThere: boolean; readonly durable: Promise<void> } {
    try {
      const wasThere = this.#table.write(() => {
        if (!this.#has(key)) return false
        const number = this.#change(key, null)
        this.#table.all('DELETE FROM entry WHERE document = ? AND number < ? AND text IS NULL', [
          this.#document,
          number - removalsMax,
        ])
        return true
      })
      this.#known.delete(key)
      return { wasThere, durable: wasThere ? this.#table.durable() : Promise.resolve() }
    } catch (error) {
      return { wasThere: true, durable: Promise.reject(error) }
    }
  }

  #change(key: string, text: string | null): number {
    const [row] = this.#table.all(
      'INSERT OR REPLACE INTO entry (document, key, text, checksum) VALUES (?, ?, ?, ?) RETURNING number',
      [this.#document, key, text, checksumOf(text)],
    )
    const number = Number(row?.[0])
    this.#own.add(number)
    return number
  }

  #has(key: string): boolean {
    const sql = 'SELECT 1 FROM entry WHERE document = ? AND key = ? AND text IS NOT NULL'
    return this.#table.all(sql, [this.#document, key]).length > 0
  }

  #rowsAfter(number: number): readonly (readonly unknown[])[] {
    const sql = 'SELECT * FROM entry WHERE document = ? AND number > ? ORDER BY number'
    return this.#table.all(sql, [this.#document, number])
  }

  #count(): number {
    const sql = `SELECT count(*) - (SELECT count(*) FROM entry WHERE document = ?1 AND text IS NULL)
      FROM entry WHERE document = ?1`
    return Number(this.#table.all(sql, [this.#document])[0]?.[0])
  }

  #note(changes: Map<string, string | undefined>, key: string, text: unknown): void {
    changes.delete(key)
    changes.set(key, text === null ? undefined : String(text))
    if (text === null) this.#known.delete(key)
    else this.#known.add(key)
  }

  /** Removals that this process has missed are already forgotten. */
  #readAll(changes: Map<string, string | undefined>): void {
    const sql = 'SELECT key FROM entry WHERE document = ? AND text IS NOT NULL'
    const there = new Set(this.#table.all(sql, [this.#document]).map(([key]) => String(key)))
    for (const key of [...this.#known]) if (!there.has(key)) this.#note(changes, key, null)
  }
}
