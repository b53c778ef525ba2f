// What the database has of one reader: its position, and the publications before it that are not
// finished. Most are finished before the transaction ends, and are never written.

import type { AgentId } from '@myelin/identity'
import type { ReaderGap } from '@myelin/mail'
import type { QueueEntry } from '@myelin/mail/reading'
import { checksumOf } from '@myelin/storage'
import { topicError } from './errors.ts'
import { deadLettersBytesMax, deadLettersMax, readersMax } from './limits.ts'
import type { LogEntry, Start } from './log.ts'
import type { TopicDatabase } from './topic-database.ts'

export interface ReaderName {
  /** The id of the publisher, or that with a space and `broker`, or only `broker`. */
  readonly source: string
  readonly topic: string
  readonly name: string
}

export interface ReaderState {
  /** Undefined until a reader has opened. */
  start?: Start
  /** What is missing before the next publication. */
  gap?: ReaderGap | undefined
  /** The sum of all gaps. A reset counts as one. */
  missed: number
  /** The dead letters that had to make room for newer ones. */
  deadLettersDropped?: number
  /** It stays true if the process dies. */
  isOpen: boolean
}

export interface Unfinished extends LogEntry, QueueEntry {
  /** That of its row, once it has one. */
  id?: number | undefined
  /** Whether an attempt has to be on the disk before it begins. */
  isSuspect: boolean
}

type Row = [number, number, number, number, AgentId, string | null, Uint8Array]
type ListRow = [string, string, string, string, number, number | null]

export class ReaderRows {
  readonly state: ReaderState
  readonly #database: TopicDatabase
  readonly #name: ReaderName
  /** Null while the reader is not stored. */
  #number: number | null
  /** What to do with each entry at the end of the transaction. */
  readonly #changes = new Map<Unfinished, 'keep' | 'delete'>()
  #isDeleted = false

  constructor(database: TopicDatabase, reader: ReaderName) {
    const query = 'SELECT number, state FROM readers WHERE source = ? AND topic = ? AND name = ?'
    const [row] = database.sql.rows(query, [reader.source, reader.topic, reader.name])
    const [number = null, state] = (row ?? []) as [number?, string?]
    this.#database = database
    this.#name = reader
    this.#number = number
    this.state = state === undefined ? { missed: 0, isOpen: false } : JSON.parse(state)
  }

  static list(database: TopicDatabase) {
    const query = `SELECT source, topic, name, state,
      (SELECT count(*) FROM unfinished WHERE reader = number AND is_dead = 1),
      (SELECT cursor FROM unfinished WHERE reader = number AND is_dead = 0 ORDER BY id LIMIT 1) FROM readers`
    return database.sql.rows(query).map((row) => {
      const [source, topic, name, text, deadLetters, oldest] = row as ListRow
      const state = JSON.parse(text) as ReaderState
      const fetched = typeof state.start === 'object' ? state.start.cursor : 0
      const cursor = oldest === null ? fetched : oldest - 1
      return { source, topic, name, state, cursor, deadLetters }
    })
  }

  /** Stores the reader if it is new. Throws `TOPIC_INPUT` if there are too many. */
  create(): void {
    if (this.#number !== null) return
    const { sql } = this.#database
    const { source, topic, name } = this.#name
    if (Number(sql.rows('SELECT count(*) FROM readers')[0]?.[0]) >= readersMax)
      throw topicError('TOPIC_INPUT', `there are ${readersMax} readers; forget some first`)
    const insert = sql.statement('INSERT INTO readers VALUES (NULL, ?, ?, ?, ?)')
    const run = () => insert.run(source, topic, name, JSON.stringify(this.state))
    this.#number = Number(this.#database.write(run).lastInsertRowid)
  }

  load(isDead: boolean): Unfinished[] {
    const query = `SELECT id, attempts, cursor, time_ms, sender, gap, body, checksum FROM unfinished
      WHERE reader = ? AND is_dead = ? ORDER BY id`
    return this.#database.sql.rows(query, [this.#number, Number(isDead)]).map((row) => {
      const [id, attempts, cursor, timeMs, from, gap, body] = row as Row
      const isSuspect = attempts > 0 || this.state.isOpen
      return {
        id,
        attempts,
        cursor,
        timeMs,
        from,
        gap: JSON.parse(gap ?? 'null') ?? undefined,
        body,
        isSuspect,
      }
    })
  }

  /** Stores the state, and an entry if one is given. */
  save(entry?: Unfinished): void {
    if (entry !== undefined) this.#changes.set(entry, 'keep')
    this.#database.touch(this)
  }

  remove(entry: Unfinished): void {
    if (entry.id === undefined) this.#changes.delete(entry)
    else this.#changes.set(entry, 'delete')
    this.#database.touch(this)
  }

  /** Stores a dead letter. Returns it, and the number of older ones that had to make room. */
  bury({ cursor, timeMs, from, body, attempts }: Unfinished): {
    dead: Unfinished
    deleted: number
  } {
    const dead = { cursor, timeMs, from, body, attempts, isSuspect: false }
    const surplus = `SELECT id FROM (SELECT id, count(*) OVER newer AS count, sum(length(body)) OVER newer AS bytes
      FROM unfinished WHERE reader = ? AND is_dead = 1 WINDOW newer AS (ORDER BY id DESC))
      WHERE count > ? OR (count > 1 AND bytes > ?)`
    return this.#database.write(() => {
      const id = this.#insert(dead, true)
      const values = [this.#number, deadLettersMax, deadLettersBytesMax]
      const deleted = this.#database.sql.run(
        `DELETE FROM unfinished WHERE id IN (${surplus})`,
        values,
      )
      if (deleted > 0)
        this.state.deadLettersDropped = (this.state.deadLettersDropped ?? 0) + deleted
      return { dead: { ...dead, id }, deleted }
    })
  }

  delete(): void {
    const { sql } = this.#database
    this.#isDeleted = true
    this.#database.write(() => {
      sql.run('DELETE FROM unfinished WHERE reader = ?', [this.#number])
      sql.run('DELETE FROM readers WHERE number = ?', [this.#number])
    })
  }

  flush(): void {
    const { sql } = this.#database
    if (this.#isDeleted) return
    for (const [entry, change] of this.#changes) {
      const { id, attempts } = entry
      if (id === undefined) entry.id = this.#insert(entry, false)
      else if (change === 'delete') sql.run('DELETE FROM unfinished WHERE id = ?', [id])
      else sql.run('UPDATE unfinished SET attempts = ? WHERE id = ?', [attempts, id])
    }
    this.#changes.clear()
    const state = JSON.stringify(this.state)
    sql.run('UPDATE readers SET state = ? WHERE number = ?', [state, this.#number])
  }

  #insert({ attempts, cursor, timeMs, from, gap, body }: Unfinished, isDead: boolean): number {
    const insert = this.#database.sql.statement(
      'INSERT INTO unfinished VALUES (NULL, ?, ?, ?, ?, ?, ?, ?, ?, ?)',
    )
    const values = [attempts, cursor, timeMs, from, gap ? JSON.stringify(gap) : null, body]
    return Number(
      insert.run(this.#number, Number(isDead), ...values, checksumOf(body)).lastInsertRowid,
    )
  }
}
