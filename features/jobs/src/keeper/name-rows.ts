// The idempotency keys and the labels of a keeper's jobs. A job without them has no row.

import { checksumOf, type Database } from '@myelin/storage'
import { jobStates } from '../backend.ts'
import {
  hasNames,
  idPartsOf,
  indexedWords,
  isByParts,
  type JobNames,
  type JobSearch,
  type Labels,
  queueHasPart,
  wordsOf,
} from '../job-names.ts'
import { labelledJobsMax } from '../limits.ts'
import type { JobEntry } from './job-entry.ts'
import type { Write } from './job-values.ts'

export const namesSchema =
  'CREATE TABLE name (seq INTEGER PRIMARY KEY, words TEXT NOT NULL, key TEXT, labels TEXT, checksum INTEGER)'

/** The jobs that one statement returns, so that a word that all jobs have costs little. */
const batchLength = 256
/** A statement looks for so many parts of words. The others are tested in the jobs that it returns. */
const partsMax = 8

const columns = 'SELECT seq, queue, submitter'
const fits = 'seq < ?1 AND (?2 IS NULL OR queue = ?2) AND (?3 IS NULL OR state = ?3)'
const newest = `ORDER BY seq DESC LIMIT ${batchLength}`
const hasAll = (column: string, parts: string): string =>
  `NOT EXISTS (SELECT 1 FROM json_each(${parts}) WHERE NOT instr(ifnull(${column}, ''), value))`
const byNames = `${columns} FROM name CROSS JOIN job USING (seq) WHERE instr(words, ?4)
  AND ${hasAll('words', '?5')} AND ${hasAll('labels', '?6')} AND (?7 IS NULL OR name.key = ?7)
  AND ${fits} ${newest}`
const byId = `${columns} FROM job WHERE seq IN (SELECT seq FROM job WHERE id GLOB ?4) AND ${fits} ${newest}`
const unfinished = `${columns} FROM job INDEXED BY job_age
  WHERE state < 3 AND journal IS NOT NULL AND ${fits} ORDER BY seq DESC`

export type Candidate = Pick<JobEntry, 'seq' | 'queue' | 'submitter'>

type Statement = readonly [sql: string, ...values: (string | null)[]]

export class NameRows {
  readonly #database: Database
  readonly #write: Write
  /** The jobs after `#knownAfterSeq` that have labels. Any earlier job may have some. */
  readonly #labelled = new Set<number>()
  #knownAfterSeq: number

  constructor(database: Database, write: Write) {
    this.#database = database
    this.#write = write
    this.#knownAfterSeq = Number(database.rows('SELECT max(seq) FROM name')[0]?.[0] ?? 0)
  }

  /** A job keeps the names that it has. */
  put(seq: number, names: JobNames): void {
    const { idempotencyKey = null, labels } = names
    const text = labels ? JSON.stringify(labels) : null
    const row = [seq, indexedWords(names), idempotencyKey, text, checksumOf(text)]
    this.#write('INSERT OR IGNORE INTO name VALUES (?, ?, ?, ?, ?)', row)
    if (labels === undefined || this.#labelled.add(seq).size <= labelledJobsMax) return
    this.#labelled.clear()
    this.#knownAfterSeq = seq
  }

  labelsOf(seq: number): Labels | undefined {
    return seq <= this.#knownAfterSeq || this.#labelled.has(seq) ? this.of(seq).labels : undefined
  }

  of(seq: number): JobNames {
    const sql = 'SELECT key, labels, checksum FROM name WHERE seq = ?'
    const [[key, labels] = []] = this.#database.rows(sql, [seq]) as (string | null)[][]
    return { idempotencyKey: key ?? undefined, labels: labels ? JSON.parse(labels) : undefined }
  }

  /** The jobs that may fit, the newest first. They are read as they are taken. */
  *candidates(query: JobSearch, beforeSeq: number): Generator<Candidate, undefined> {
    const { queue = null, state } = query
    const filter = [queue, state === undefined ? null : jobStates.indexOf(state)]
    const select = (before: number, [sql, ...values]: Statement): readonly Candidate[] =>
      this.#database
        .rows(sql, [before, ...filter, ...values])
        .map(([seq, queue, submitter]) => ({ seq, queue, submitter }) as Candidate)
    if (!hasNames(query) && query.search === undefined)
      return void (yield* select(beforeSeq, [unfinished]))
    const statements =
      isByParts(query.search) && !hasNames(query) ? this.#byParts(query) : statementsOf(query)
    for (let before = beforeSeq; ; ) {
      const found = statements.flatMap((statement) => select(before, statement))
      const distinct = new Map(found.map((job) => [job.seq, job]))
      const batch = [...distinct.values()].sort((a, b) => b.seq - a.seq).slice(0, batchLength)
      yield* batch
      const last = batch[batchLength - 1]
      if (last === undefined) return
      before = last.seq
    }
  }

  /** No index finds a part of a word, so this reads every job. One would slow down each submit. */
  #byParts({ search = '' }: JobSearch): readonly Statement[] {
    const parts = rarestFirst(search).slice(0, partsMax)
    if (parts.length === 0) return []
    const queues = this.#database.rows('SELECT DISTINCT queue FROM job').flat() as string[]
    const tests = parts.map((_, index) => {
      const [part, inQueue, start, end] = [4, 5, 6, 7].map((first) => `?${first + 4 * index}`)
      return `(instr(words, ${part}) OR queue IN (SELECT value FROM json_each(${inQueue}))
        OR id GLOB ${start} OR id GLOB ${end})`
    })
    const values = parts.flatMap((part) => {
      const { start, end } = idPartsOf(part)
      const inQueue = JSON.stringify(queues.filter((queue) => queueHasPart(queue, part)))
      return [part, inQueue, start ? `${start}*` : null, end ? `*${end}` : null]
    })
    const from = 'FROM job NOT INDEXED LEFT JOIN name USING (seq)'
    return [[`${columns} ${from} WHERE ${fits} AND ${tests.join(' AND ')} ${newest}`, ...values]]
  }
}

/** A job that fits is returned by at least one of them. */
function statementsOf(query: JobSearch): readonly Statement[] {
  const { idempotencyKey = null, labels = {}, search = '' } = query
  const pairs = Object.entries(labels).map((pair) =>
    pair.map((text) => JSON.stringify(text)).join(':'),
  )
  const named = (text: string): Statement => {
    const [rarest = ' ', ...rest] = rarestFirst(text).map((word) => ` ${word} `)
    return [byNames, rarest, JSON.stringify(rest), JSON.stringify(pairs), idempotencyKey]
  }
  const { start, end } = idPartsOf(search)
  if (hasNames(query))
    return [named(`${indexedWords(query)} ${start || isByParts(search) ? '' : search}`)]
  const globs = [start && `${start}*`, end && `*${end}`]
  const byIds = globs.flatMap((glob): Statement[] => (glob ? [[byId, glob]] : []))
  return wordsOf(search).length === 0 ? [] : [...byIds, named(search)]
}

/** A number tells jobs apart better than a name does, and a long word better than a short one. */
function rarestFirst(text: string): readonly string[] {
  const rank = (word: string): number => word.length + (/\d/.test(word) ? 1000 : 0)
  return wordsOf(text).toSorted((a, b) => rank(b) - rank(a))
}
