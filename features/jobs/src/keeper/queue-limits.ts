// What limits whole queues at a keeper: their rate windows, and the list of jobs for each ordering key.

import { checksumOf, type Database } from '@myelin/storage'
import type { RateWindow } from '../rate-window.ts'
import type { Write } from './job-values.ts'

export const limitsSchema = `
  CREATE TABLE rate (queue TEXT PRIMARY KEY, recent TEXT NOT NULL, checksum INTEGER);
  CREATE TABLE ordering (number INTEGER PRIMARY KEY, key TEXT NOT NULL, id TEXT NOT NULL UNIQUE);
  CREATE INDEX ordering_key ON ordering (key)`

export class QueueLimits {
  readonly rates: Map<string, RateWindow> = new Map()
  readonly #database: Database
  readonly #write: Write

  constructor(database: Database, write: Write) {
    this.#database = database
    this.#write = write
    for (const [queue, window] of database.rows('SELECT queue, recent, checksum FROM rate'))
      this.rates.set(String(queue), JSON.parse(String(window)))
  }

  setRate(queue: string, window: RateWindow | undefined): void {
    if (window === undefined) {
      this.#write('DELETE FROM rate WHERE queue = ?', [queue])
      this.rates.delete(queue)
    } else {
      const text = JSON.stringify(window)
      this.#write('REPLACE INTO rate VALUES (?, ?, ?)', [queue, text, checksumOf(text)])
      this.rates.set(queue, window)
    }
  }

  join(key: string, id: string): void {
    this.#write('INSERT INTO ordering (key, id) VALUES (?, ?)', [key, id])
  }

  leave(key: string, id: string): void {
    this.#write('DELETE FROM ordering WHERE key = ? AND id = ?', [key, id])
  }

  first(key: string): string | undefined {
    const sql = 'SELECT id FROM ordering WHERE key = ? ORDER BY number LIMIT 1'
    return this.#database.rows(sql, [key])[0]?.[0] as string | undefined
  }
}
