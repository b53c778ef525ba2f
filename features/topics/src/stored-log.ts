// A retained topic in the agent's own database. Readers get only what is durable, so a crash gives no
// number twice.

import { type Clock, withDeadline } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { checksumOf } from '@myelin/storage'
import { topicError } from './errors.ts'
import { cursorsMax, pageBytesMax, pageEntriesMax, pollMs } from './limits.ts'
import {
  anchorOf,
  type Extent,
  type Limits,
  type LogEntry,
  type LogReader,
  locate,
  type Page,
  type Start,
} from './log.ts'
import { type Skip, skipDeletedLog, skipEarlierLogs, skipsOf } from './skipped-cursors.ts'
import type { TopicDatabase } from './topic-database.ts'

export interface StoredLogParts {
  readonly database: TopicDatabase
  readonly clock: Clock
  readonly self: AgentId
}

type State = [
  number: number,
  createdMs: number,
  first: number,
  last: number,
  lastMs: number,
  bytes: number,
]

export class StoredLog implements LogReader {
  limits: Limits
  readonly #parts: StoredLogParts
  readonly #number: number
  readonly #topic: string
  readonly #skips: readonly Skip[]
  readonly #createdMs: number
  #first: number
  #last: number
  #lastMs: number
  #bytes: number
  /** The last entry that is durable. */
  #durable: number
  /** No later than the time of the first entry. */
  #firstMs = 0
  readonly #waiting = new Set<() => void>()
  #end: Error | undefined

  /** Creates the log if it is missing. */
  constructor(parts: StoredLogParts, topic: string, limits: Limits) {
    const { database, clock } = parts
    const { sql } = database
    const select = () =>
      sql.rows('SELECT number, created_ms, first, last, last_ms, bytes FROM logs WHERE topic = ?', [
        topic,
      ])[0] as State | undefined
    const create = () => {
      const used = new Set(sql.rows('SELECT number FROM logs').flat())
      let number = 0
      while (used.has(number)) number += 1
      const nowMs = Math.floor(clock.wallMs())
      const last = skipEarlierLogs(database, topic)
      const values = [number, topic, nowMs, last + 1, last, nowMs]
      sql.run('INSERT INTO logs VALUES (?, ?, ?, ?, ?, ?, 0)', values)
      return select() as State
    }
    this.#parts = parts
    this.limits = limits
    ;[this.#number, this.#createdMs, this.#first, this.#last, this.#lastMs, this.#bytes] =
      select() ?? database.write(create)
    this.#durable = this.#last
    this.#topic = topic
    this.#skips = skipsOf(database, topic)
  }

  get extent(): Extent & { readonly bytes: number } {
    const last = Math.max(this.#durable, this.#first - 1)
    return { createdMs: this.#createdMs, first: this.#first, last, bytes: this.#bytes }
  }

  /** Resolves with the cursor when the entry is durable. */
  async append(body: Uint8Array): Promise<number> {
    const { database, clock } = this.#parts
    const cursor = this.#last + 1
    // Readers compare times, so these never go back.
    this.#lastMs = Math.max(this.#lastMs, Math.floor(clock.wallMs()))
    const values = [this.#idOf(cursor), this.#lastMs, body, checksumOf(body)]
    database.write(() => database.sql.run('INSERT INTO publications VALUES (?, ?, ?, ?)', values))
    this.#last = cursor
    this.#bytes += body.length
    database.touch(this)
    await database.settled()
    this.#durable = Math.max(this.#durable, cursor)
    if (this.#waiting.size > 0) this.#wake()
    return cursor
  }

  async read(start: Start, mayWait: boolean, signal: AbortSignal): Promise<Page> {
    const page = this.#page(start)
    if (!mayWait || page.items.length > 0) return page
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#waiting.add(resolve)
    const limit = { clock: this.#parts.clock, timeoutMs: pollMs, signal, what: 'a publication' }
    await withDeadline(promise, limit).catch(() => {})
    this.#waiting.delete(resolve)
    signal.throwIfAborted()
    return this.#page(page.end)
  }

  /** Deletes what has expired, or exceeds the size. */
  trim(): void {
    const { database } = this.#parts
    if (this.#isOverLimit() && database.write(() => this.#deleteOldest())) database.touch(this)
  }

  flush(): void {
    if (this.#end !== undefined) return
    if (this.#isOverLimit()) this.#deleteOldest()
    this.#parts.database.sql.run(
      'UPDATE logs SET first = ?, last = ?, last_ms = ?, bytes = ? WHERE number = ?',
      [this.#first, this.#last, this.#lastMs, this.#bytes, this.#number],
    )
  }

  delete(): void {
    const { database } = this.#parts
    database.write(() => {
      this.#deleteUpTo(this.#last)
      database.sql.run('DELETE FROM logs WHERE number = ?', [this.#number])
      skipDeletedLog(database, this.#topic, this.#last)
    })
    this.#end = topicError('TOPIC_UNKNOWN', 'the topic is not retained any more')
    this.#wake()
  }

  #page(start: Start): Page {
    const { database, self } = this.#parts
    const failure = this.#end ?? database.failure
    if (failure !== undefined) throw failure
    this.trim()
    const { extent } = this
    const { after, gaps } = this.#locate(start, extent)
    // A page ends before skipped cursors, so that the next one begins with their gap.
    const last = this.#skips.find((skip) => skip.after > after.cursor)?.after ?? extent.last
    const entries: LogEntry[] = []
    const range = [this.#idOf(after.cursor), this.#idOf(last), pageEntriesMax]
    const query =
      'SELECT id, time_ms, body, checksum FROM publications WHERE id > ? AND id <= ? LIMIT ?'
    let [bytes, lostUpTo] = [0, last]
    for (const row of after.cursor < extent.last ? database.sql.iterate(query, range) : []) {
      const [id, timeMs, body] = row as [number, number, Uint8Array]
      const cursor = id % cursorsMax
      lostUpTo = cursor - 1
      // A publication may be as large as a message.
      if (
        cursor !== after.cursor + entries.length + 1 ||
        (bytes > 0 && bytes + body.length > pageBytesMax)
      )
        break
      entries.push({ cursor, timeMs, from: self, body })
      bytes += body.length
    }
    // A repair has deleted what damage had destroyed.
    if (entries.length === 0 && lostUpTo > after.cursor) {
      const gap = { reason: 'unreadable', count: lostUpTo - after.cursor } as const
      return {
        items: [...gaps, gap],
        end: { ...after, cursor: lostUpTo },
        hasMore: lostUpTo < extent.last,
      }
    }
    const { cursor, timeMs } = entries.at(-1) ?? after
    return { items: [...gaps, ...entries], end: { cursor, timeMs }, hasMore: cursor < extent.last }
  }

  #locate(start: Start, extent: Extent): ReturnType<typeof locate> {
    const [anchor] = this.#parts.database.sql.rows(
      'SELECT time_ms FROM publications WHERE id = ?',
      [this.#idOf(Math.min(anchorOf(start, extent), extent.last))],
    )
    const found = locate(start, extent, anchor?.[0] as number | undefined)
    if (typeof start !== 'object') return found
    const { cursor } = found.after
    const crossed = this.#skips.findLast((skip) => start.cursor < skip.last && cursor >= skip.after)
    if (crossed === undefined) return found
    const behind = { cursor: crossed.last, timeMs: extent.createdMs }
    return { after: cursor < crossed.last ? behind : found.after, gaps: [{ reason: 'reset' }] }
  }

  #isOverLimit(): boolean {
    const isOld = this.#firstMs <= this.#parts.clock.wallMs() - this.limits.keepMs
    return this.#first <= this.#last && (isOld || this.#bytes > this.limits.bytesMax)
  }

  /** Returns whether it has deleted something. */
  #deleteOldest(): boolean {
    const { database, clock } = this.#parts
    const { bytesMax, keepMs } = this.limits
    const [before, expiredMs] = [this.#first, clock.wallMs() - keepMs]
    const query = 'SELECT id, time_ms, length(body) FROM publications WHERE id >= ? AND id <= ?'
    let first = this.#last + 1
    for (const row of database.sql.iterate(query, [this.#idOf(before), this.#idOf(this.#last)])) {
      const [id, timeMs, bytes] = row as [number, number, number]
      this.#firstMs = timeMs
      if (timeMs > expiredMs && this.#bytes <= bytesMax) {
        first = id % cursorsMax
        break
      }
      this.#bytes -= bytes
    }
    this.#first = first
    if (this.#first > before) this.#deleteUpTo(this.#first - 1)
    return this.#first > before
  }

  #deleteUpTo(cursor: number): void {
    const range = [this.#idOf(0), this.#idOf(cursor)]
    this.#parts.database.sql.run('DELETE FROM publications WHERE id > ? AND id <= ?', range)
  }

  #idOf(cursor: number): number {
    return this.#number * cursorsMax + cursor
  }

  /** A turn later, so that the readers get all entries of a transaction at once. */
  #wake(): void {
    for (const wake of this.#waiting) this.#parts.clock.defer(wake)
    this.#waiting.clear()
  }
}
