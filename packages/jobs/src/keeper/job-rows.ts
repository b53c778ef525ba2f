// The jobs of a keeper in SQLite. The changes of one turn share a transaction and a sync.
//
// Only the counts are in memory, so memory does not grow with the jobs. After a failed write nothing
// more is accepted, and the file has to be opened again to learn what it holds.

import type { SQLInputValue } from 'node:sqlite'
import { describeError } from '@myelin/base'
import { Database, GroupCommit, type Row } from '@myelin/storage'
import { type JobFilter, type JobState, jobStates, type Position } from '../backend.ts'
import { type JobError, jobError } from '../errors.ts'
import type { JobEntry } from './job-entry.ts'
import { JobValues, valuesSchema } from './job-values.ts'

const schema = `
  CREATE TABLE job (
    seq INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE, queue TEXT NOT NULL, submitter TEXT NOT NULL,
    created INTEGER NOT NULL, lane INTEGER NOT NULL, priority INTEGER NOT NULL, attempts INTEGER NOT NULL,
    backoff INTEGER NOT NULL, time_limit INTEGER, keep INTEGER NOT NULL, trace TEXT,
    state INTEGER NOT NULL, due INTEGER, attempt INTEGER NOT NULL, fence INTEGER NOT NULL,
    serial INTEGER NOT NULL, worker TEXT, started INTEGER, ended INTEGER, error TEXT,
    parts INTEGER NOT NULL, part_bytes INTEGER NOT NULL, marks TEXT, checkpoint_at INTEGER);
  CREATE INDEX job_turn ON job (state, queue, lane, priority DESC);
  CREATE INDEX job_due ON job (due) WHERE due IS NOT NULL;
  CREATE TABLE tally (
    queue TEXT PRIMARY KEY, waiting INTEGER, delayed INTEGER, running INTEGER,
    done INTEGER, dead INTEGER, cancelled INTEGER) WITHOUT ROWID;
  ${valuesSchema}`

const insert = `INSERT INTO job VALUES (${Array(25).fill('?').join()})`
const update = `UPDATE job SET state = ?, due = ?, attempt = ?, fence = ?, serial = ?, worker = ?, started = ?,
  ended = ?, error = ?, parts = ?, part_bytes = ?, marks = ?, checkpoint_at = ? WHERE seq = ?`

const newest = `WHERE state = ?1 AND queue = ?2 AND seq < ?3 AND (?4 IS NULL OR submitter = ?4) AND seq > ?6
  ORDER BY seq DESC LIMIT ?5`

/** The index has the jobs of a state in another order. If there are more than this, so many of the newest rows are tried first. */
const scannedMax = 20_000

export type Tally = Record<JobState, number>

export interface Turn {
  readonly seq: number
  readonly priority: number
}

export class JobRows {
  readonly values: JobValues
  readonly tallies = new Map<string, Tally>()
  readonly #database: Database
  readonly #commits: GroupCommit
  readonly #changed = new Set<string>()
  #lastSeq: number

  private constructor(
    database: Database,
    path: string | undefined,
    failed: (error: JobError) => void,
  ) {
    this.#database = database
    const parts = {
      database: database.sqlite,
      path: path ?? '',
      flush: () => this.#writeTallies(),
      committed: () => () => {},
      failed: (cause: unknown) => {
        const error = storeError('written', path, cause)
        failed(error)
        return error
      },
    }
    const inMemory = { sync: async () => {}, close: () => {} }
    for (const [queue, ...counts] of database.rows('SELECT * FROM tally'))
      this.tallies.set(String(queue), tallyOf(counts))
    this.#lastSeq = Number(database.rows('SELECT max(seq) FROM job')[0]?.[0] ?? 0)
    this.#commits = new GroupCommit(parts, path === undefined ? inMemory : undefined)
    this.values = new JobValues(database, (sql, values) => this.#run(sql, values))
  }

  /** Without a path, the jobs are in memory. Throws `JOB_STORE`. */
  static open(path: string | undefined, failed: (error: JobError) => void): JobRows {
    using undo = new DisposableStack()
    try {
      const unknown = (found: number) => new Error(`its format ${found} is that of a newer Myelin`)
      const format = { version: 1, schema, unknown }
      const pragmas = 'PRAGMA synchronous = NORMAL'
      const database = undo.use(
        Database.open(path ?? ':memory:', { access: 'one-writer', format, pragmas }),
      )
      const rows = new JobRows(database, path, failed)
      undo.move()
      return rows
    } catch (cause) {
      throw storeError('opened', path, cause)
    }
  }

  /** Of the pages that are in use. */
  get usedBytes(): number {
    const read = (name: string) => Number(this.#database.rows(`PRAGMA ${name}`)[0]?.[0])
    return (read('page_count') - read('freelist_count')) * read('page_size')
  }

  get nextDueMs(): number | undefined {
    const [[dueMs] = []] = this.#database.rows('SELECT min(due) FROM job WHERE due IS NOT NULL')
    return (dueMs as number | null) ?? undefined
  }

  nextSeq(): number {
    this.#lastSeq += 1
    return this.#lastSeq
  }

  /** Resolves when all changes so far are durable. */
  settled(): Promise<void> {
    return this.#commits.settled()
  }

  /** For a failure while reading. */
  fail(cause: unknown): Error {
    return this.#commits.fail(cause)
  }

  async close(): Promise<void> {
    await this.#commits.close().finally(() => this.#database[Symbol.dispose]())
  }

  insert(entry: JobEntry): void {
    const { seq, id, queue, submitter, createdMs, lane, priority, attempts, backoffMs } = entry
    const fixed = [seq, id, queue, submitter, createdMs, lane, priority, attempts, backoffMs]
    const more = [entry.timeLimitMs ?? null, entry.keepMs, entry.trace ?? null]
    this.#run(insert, [...fixed, ...more, ...changingOf(entry)])
    this.#count(queue, entry.state, 1)
  }

  /** `before` is the state that the row has. */
  update(entry: JobEntry, before: JobState): void {
    this.#run(update, [...changingOf(entry), entry.seq])
    if (before === entry.state) return
    this.#count(entry.queue, entry.state, 1)
    this.#count(entry.queue, before, -1)
  }

  delete(entry: JobEntry): void {
    this.#run('DELETE FROM job WHERE seq = ?', [entry.seq])
    this.values.delete(entry.seq)
    this.#count(entry.queue, entry.state, -1)
  }

  find(id: string): JobEntry | undefined {
    return this.#entries('SELECT * FROM job WHERE id = ?', [id])[0]
  }

  at(seq: number): JobEntry {
    return this.#entries('SELECT * FROM job WHERE seq = ?', [seq])[0] as JobEntry
  }

  running(): readonly JobEntry[] {
    return this.#entries('SELECT * FROM job WHERE state = 2', [])
  }

  due(nowMs: number, limit: number): readonly JobEntry[] {
    return this.#entries('SELECT * FROM job WHERE due <= ? ORDER BY due LIMIT ?', [nowMs, limit])
  }

  /** The jobs of a submitter that have not ended, in batches. */
  unfinishedOf(submitter: string, afterSeq: number, limit: number): readonly JobEntry[] {
    const sql =
      'SELECT * FROM job WHERE seq > ? AND +state < 3 AND submitter = ? ORDER BY seq LIMIT ?'
    return this.#entries(sql, [afterSeq, submitter, limit])
  }

  /** The newest jobs, or dead ones of a queue, in a time that does not grow with the jobs. */
  latest(limit: number, deadOf?: string): readonly JobEntry[] {
    if (deadOf === undefined)
      return this.#entries('SELECT * FROM job ORDER BY seq DESC LIMIT ?', [limit])
    const sql = `SELECT * FROM job WHERE state = 4 AND queue = ?
      ORDER BY lane DESC, priority, seq DESC LIMIT ?`
    return this.#entries(sql, [deadOf, limit])
  }

  /** The lanes in which jobs wait. */
  lanes(queue: string): Set<number> {
    const sql = 'SELECT min(lane) FROM job WHERE state = 0 AND queue = ? AND lane > ?'
    const after = (lane: number) => this.#database.rows(sql, [queue, lane])[0]?.[0] as number | null
    const lanes = new Set<number>()
    for (let lane = after(-1); lane !== null; lane = after(lane)) lanes.add(lane)
    return lanes
  }

  /** The next jobs of a lane. */
  turns(queue: string, lane: number, limit: number): readonly Turn[] {
    const sql = `SELECT seq, priority FROM job WHERE state = 0 AND queue = ? AND lane = ?
      ORDER BY priority DESC, seq LIMIT ?`
    const rows = this.#database.rows(sql, [queue, lane, limit])
    return rows.map(([seq, priority]) => ({ seq, priority }) as Turn)
  }

  /** The newest first. `owners` limits queues to the jobs of one submitter; only its queues are listed. */
  list(
    { state, limit }: Pick<JobFilter, 'state' | 'limit'>,
    beforeSeq: number,
    owners: ReadonlyMap<string, string | undefined>,
  ): readonly JobEntry[] {
    const states = state === undefined ? jobStates : [state]
    const seqs: number[] = []
    for (const [queue, owner] of owners)
      for (const one of states) {
        const count = this.tallies.get(queue)?.[one] ?? 0
        if (count === 0) continue
        const filter = [jobStates.indexOf(one), queue, beforeSeq, owner ?? null, limit]
        const above = (way: string, floor: number) =>
          this.#database.rows(`SELECT seq FROM job ${way} ${newest}`, [...filter, floor])
        const edge = Math.min(beforeSeq, this.#lastSeq) - scannedMax
        const recent = count > scannedMax ? above('NOT INDEXED', edge) : []
        for (const [seq] of recent.length === limit ? recent : above('INDEXED BY job_turn', 0))
          seqs.push(seq as number)
      }
    return seqs
      .sort((a, b) => b - a)
      .slice(0, limit)
      .map((seq) => this.at(seq))
  }

  #entries(sql: string, values: readonly SQLInputValue[]): readonly JobEntry[] {
    return this.#database.rows(sql, values).map(entryOf)
  }

  #run(sql: string, values: readonly SQLInputValue[]): void {
    this.#commits.write(() => this.#database.run(sql, values))
  }

  #count(queue: string, state: JobState, by: number): void {
    const tally = this.tallies.get(queue) ?? tallyOf([])
    tally[state] += by
    if (tally[state] === 0 && jobStates.every((one) => tally[one] === 0)) this.tallies.delete(queue)
    else this.tallies.set(queue, tally)
    this.#changed.add(queue)
  }

  #writeTallies(): void {
    for (const queue of this.#changed) {
      const tally = this.tallies.get(queue)
      const counts = tally && jobStates.map((state) => tally[state])
      if (counts === undefined) this.#database.run('DELETE FROM tally WHERE queue = ?', [queue])
      else this.#database.run('REPLACE INTO tally VALUES (?, ?, ?, ?, ?, ?, ?)', [queue, ...counts])
    }
    this.#changed.clear()
  }
}

export function tallyOf(counts: Row): Tally {
  return Object.fromEntries(jobStates.map((state, i) => [state, Number(counts[i] ?? 0)])) as Tally
}

function changingOf(entry: JobEntry): readonly SQLInputValue[] {
  const { state, dueMs, attempt, fence, serial, worker, startedMs, endedMs, error, marks } = entry
  return [
    jobStates.indexOf(state),
    dueMs ?? null,
    attempt,
    fence,
    serial,
    worker ?? null,
    startedMs ?? null,
    endedMs ?? null,
    error ?? null,
    entry.parts,
    entry.partBytes,
    marks.length === 0 ? null : JSON.stringify(marks),
    entry.checkpointAt ?? null,
  ]
}

function entryOf(row: Row): JobEntry {
  return {
    seq: row[0],
    id: row[1],
    queue: row[2],
    submitter: row[3],
    createdMs: row[4],
    lane: row[5],
    priority: row[6],
    attempts: row[7],
    backoffMs: row[8],
    timeLimitMs: row[9] ?? undefined,
    keepMs: row[10],
    trace: row[11] ?? undefined,
    state: jobStates[row[12] as number],
    dueMs: row[13] ?? undefined,
    attempt: row[14],
    fence: row[15],
    serial: row[16],
    worker: row[17] ?? undefined,
    startedMs: row[18] ?? undefined,
    endedMs: row[19] ?? undefined,
    error: row[20] ?? undefined,
    parts: row[21],
    partBytes: row[22],
    marks: row[23] === null ? [] : (JSON.parse(row[23] as string) as Position[]),
    checkpointAt: row[24] ?? undefined,
  } as JobEntry
}

function storeError(verb: string, path: string | undefined, cause: unknown): JobError {
  const where = path === undefined ? 'in memory' : `in ${path}`
  return jobError(
    'JOB_STORE',
    `the jobs ${where} cannot be ${verb}: ${describeError(cause)}`,
    cause,
  )
}
