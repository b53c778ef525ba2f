// The idempotency keys and the labels of a keeper's jobs. A job without them has no row.

import type { Database } from '@myelin/storage'
import { jobStates } from '../backend.ts'
import {
  hasNames,
  idPartsOf,
  indexedWords,
  type JobNames,
  type JobSearch,
  wordsOf,
} from '../job-names.ts'
import type { Write } from './job-values.ts'

export const namesSchema =
  'CREATE TABLE name (seq INTEGER PRIMARY KEY, words TEXT NOT NULL, key TEXT, labels TEXT)'

const fits = 'job.seq < ?1 AND (?2 IS NULL OR queue = ?2) AND (?3 IS NULL OR state = ?3)'
const byWord = `SELECT seq FROM name CROSS JOIN job USING (seq) WHERE instr(words, ?4) AND ${fits}`
const byId = `SELECT seq FROM job WHERE seq IN (SELECT seq FROM job WHERE id GLOB ?4) AND ${fits}`
const unfinished = `SELECT seq FROM job INDEXED BY job_age WHERE state < 3 AND journal IS NOT NULL AND ${fits}`

export class NameRows {
  readonly #database: Database
  readonly #write: Write

  constructor(database: Database, write: Write) {
    this.#database = database
    this.#write = write
  }

  /** A job keeps the names that it has. */
  put(seq: number, names: JobNames): void {
    const { idempotencyKey = null, labels } = names
    const row = [seq, indexedWords(names), idempotencyKey, labels ? JSON.stringify(labels) : null]
    this.#write('INSERT OR IGNORE INTO name VALUES (?, ?, ?, ?)', row)
  }

  of(seq: number): JobNames {
    const sql = 'SELECT key, labels FROM name WHERE seq = ?'
    const [[key, labels] = []] = this.#database.rows(sql, [seq]) as (string | null)[][]
    return { idempotencyKey: key ?? undefined, labels: labels ? JSON.parse(labels) : undefined }
  }

  /** The jobs that may fit, the newest first. */
  candidates(query: JobSearch, beforeSeq: number): readonly number[] {
    const { queue = null, state, search } = query
    const filter = [beforeSeq, queue, state === undefined ? null : jobStates.indexOf(state)]
    const select = (sql: string, ...more: string[]): readonly number[] =>
      this.#database.rows(sql, [...filter, ...more]).map(([seq]) => seq as number)
    const newestFirst = (seqs: readonly number[]): readonly number[] =>
      [...new Set(seqs)].sort((a, b) => b - a)
    if (hasNames(query)) return newestFirst(select(byWord, rarest(indexedWords(query))))
    if (search === undefined) return newestFirst(select(unfinished))
    const { start, end } = idPartsOf(search)
    const globs = [start && `${start}*`, end && `*${end}`]
    const ofIds = globs.flatMap((glob) => (glob ? select(byId, glob) : []))
    return newestFirst(ofIds.concat(select(byWord, rarest(search))))
  }
}

/** A number tells jobs apart better than a name does, and a long word better than a short one. */
function rarest(text: string): string {
  const rank = (word: string): number => word.length + (/\d/.test(word) ? 1000 : 0)
  const [word] = wordsOf(text).toSorted((a, b) => rank(b) - rank(a))
  return word === undefined ? ' ' : ` ${word} `
}
