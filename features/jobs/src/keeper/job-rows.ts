// The jobs of a keeper in SQLite. The changes of one turn share a transaction and a sync.
//
// Only the counts are in memory, so memory does not grow with the jobs. After a failed write nothing
// more is accepted, and the file has to be opened again to learn what it holds.

import type { SQLInputValue } from 'node:sqlite'
import { describeError, readReason } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { Database, GroupCommit } from '@myelin/storage'
import { type JobFilter, type JobState, jobStates } from '../backend.ts'
import { type JobError, jobError } from '../errors.ts'
import { EarlyLeases } from './early-leases.ts'
import type { JobEntry } from './job-entry.ts'
import { dueToFail } from './job-repair.ts'
import { changingOf, entryOf, format, insert, update } from './job-schema.ts'
import { JobValues } from './job-values.ts'
import { NameRows } from './name-rows.ts'
import { QueueLimits } from './queue-limits.ts'
import { QueueTallies } from './queue-tallies.ts'
import { type Turn, TurnCache } from './turn-cache.ts'

const newest = `SELECT seq FROM job INDEXED BY job_age
  WHERE state = ?1 AND queue = ?2 AND seq < ?3 AND (?4 IS NULL OR submitter = ?4) ORDER BY seq DESC LIMIT ?5`

const scannedMax = 1000

export class JobRows {
  readonly values: JobValues
  readonly names: NameRows
  readonly limits: QueueLimits
  readonly tallies: QueueTallies
  readonly paused = new Set<string>()
  readonly early: EarlyLeases = new EarlyLeases()
  readonly #database: Database
  readonly #commits: GroupCommit
  readonly #turns = new TurnCache((queue, lane, limit) => this.#readTurns(queue, lane, limit))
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
      flush: () => this.tallies.write(),
      committed: () => {
        this.early.committed()
        return () => {}
      },
      blocking: () => this.early.release(),
      failed: (cause: unknown) => {
        const error = storeError('used', path, cause)
        failed(error)
        return error
      },
    }
    const inMemory = { sync: async () => {}, close: () => {} }
    this.tallies = new QueueTallies(database)
    for (const [queue] of database.rows('SELECT queue FROM paused')) this.paused.add(String(queue))
    this.#lastSeq = Number(database.rows('SELECT max(seq) FROM job')[0]?.[0] ?? 0)
    this.limits = new QueueLimits(database, (sql, values) => this.#run(sql, values))
    this.#commits = new GroupCommit(parts, path === undefined ? inMemory : undefined)
    this.names = new NameRows(database, (sql, values) => this.#run(sql, values))
    this.values = new JobValues(database, (sql, values) => this.#run(sql, values))
  }

  /** Without a path, the jobs are in memory. Throws `JOB_STORE`. */
  static open(path: string | undefined, failed: (error: JobError) => void): JobRows {
    using undo = new DisposableStack()
    try {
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
    this.tallies.count(queue, entry.state, 1)
    this.#turns.changed(entry)
  }

  /** `before` is the state that the row has. */
  update(entry: JobEntry, before: JobState): void {
    this.#run(update, [...changingOf(entry), entry.seq])
    if (before === 'waiting' || entry.state === 'waiting') this.#turns.changed(entry)
    if (before === entry.state) return
    this.tallies.count(entry.queue, entry.state, 1)
    this.tallies.count(entry.queue, before, -1)
  }

  delete(entry: JobEntry): void {
    this.#run('DELETE FROM job WHERE seq = ?', [entry.seq])
    this.values.delete(entry.seq)
    this.tallies.count(entry.queue, entry.state, -1)
  }

  /** Copies a job of another file with its values. If this one has it as `saved`, its order stays as it is here. */
  takeOver(
    later: JobEntry,
    { saved, from }: { readonly saved: JobEntry | undefined; readonly from: JobRows },
  ): void {
    const entry = { ...later, seq: saved?.seq ?? this.nextSeq() }
    if (saved === undefined) this.insert(entry)
    else this.update({ ...entry, queue: saved.queue }, saved.state)
    this.values.copy(from.values, { from: later.seq, to: entry.seq, hasOrder: saved !== undefined })
  }

  setSubmitter(id: string, submitter: string): void {
    this.#run('UPDATE job SET submitter = ? WHERE id = ?', [submitter, id])
  }

  setPaused(queue: string, isPaused: boolean): void {
    const sql = isPaused ? 'REPLACE INTO paused VALUES (?)' : 'DELETE FROM paused WHERE queue = ?'
    this.#run(sql, [queue])
    this.paused[isPaused ? 'add' : 'delete'](queue)
  }

  find(id: string): JobEntry | undefined {
    return this.#entries('SELECT * FROM job WHERE id = ?', [id])[0]
  }

  at(seq: number): JobEntry {
    return this.#entries('SELECT * FROM job WHERE seq = ?', [seq])[0] as JobEntry
  }

  /** The oldest first. They are read in batches, so the caller may change the rows meanwhile. */
  *all(): Generator<JobEntry> {
    const sql = 'SELECT * FROM job WHERE seq > ? ORDER BY seq LIMIT ?'
    for (let seq: number | undefined = 0; seq !== undefined; ) {
      const batch = this.#entries(sql, [seq, scannedMax])
      yield* batch
      seq = batch.at(-1)?.seq
    }
  }

  running(): readonly JobEntry[] {
    return this.#entries('SELECT * FROM job WHERE state = 2', [])
  }

  due(nowMs: number, limit: number): readonly JobEntry[] {
    return this.#entries('SELECT * FROM job WHERE due <= ? ORDER BY due LIMIT ?', [nowMs, limit])
  }

  /** The jobs that cannot go on after a repair of the file. */
  damaged(): readonly JobEntry[] {
    return this.#entries('SELECT * FROM job WHERE due = ?', [dueToFail])
  }

  /** Those of the jobs with a key, and of children. */
  keyedSubmitters(): readonly AgentId[] {
    const rows = this.#database.rows("SELECT DISTINCT submitter FROM job WHERE id >= 'f'")
    return rows.map(([submitter]) => submitter as AgentId)
  }

  /** The jobs of a submitter that have not ended, in batches. */
  unfinishedOf(submitter: string, afterSeq: number, limit: number): readonly JobEntry[] {
    const sql =
      'SELECT * FROM job WHERE seq > ? AND +state < 3 AND submitter = ? ORDER BY seq LIMIT ?'
    return this.#entries(sql, [afterSeq, submitter, limit])
  }

  /** The newest jobs, of all or of one queue and state, in a time that does not grow with the jobs. */
  latest(limit: number, among?: Pick<JobEntry, 'queue' | 'state'>): readonly JobEntry[] {
    if (among === undefined)
      return this.#entries('SELECT * FROM job ORDER BY seq DESC LIMIT ?', [limit])
    const sql = 'SELECT * FROM job WHERE state = ? AND queue = ? ORDER BY seq DESC LIMIT ?'
    return this.#entries(sql, [jobStates.indexOf(among.state), among.queue, limit])
  }

  /** When the oldest waiting job of a queue was submitted. */
  oldestMs(queue: string): number | undefined {
    const sql =
      'SELECT created FROM job INDEXED BY job_age WHERE state = 0 AND queue = ? ORDER BY seq LIMIT 1'
    return this.#database.rows(sql, [queue])[0]?.[0] as number | undefined
  }

  /** The lanes in which jobs wait. */
  lanes(queue: string): Set<number> {
    const sql = `SELECT min(waiting_lane) FROM job INDEXED BY job_turn
      WHERE state = 0 AND queue = ? AND waiting_lane > ?`
    const after = (lane: number) => this.#database.rows(sql, [queue, lane])[0]?.[0] as number | null
    const lanes = new Set<number>()
    for (let lane = after(-1); lane !== null; lane = after(lane)) lanes.add(lane)
    return lanes
  }

  /** The next jobs of a lane. */
  turns(queue: string, lane: number, limit: number): readonly Turn[] {
    return this.#turns.turns(queue, lane, limit)
  }

  #readTurns(queue: string, lane: number, limit: number): readonly Turn[] {
    // SQLite compiles a statement anew at each call if its limit is a bare parameter.
    const sql = `SELECT seq, priority FROM job INDEXED BY job_turn
      WHERE state = 0 AND queue = ? AND waiting_lane = ? ORDER BY priority DESC, seq LIMIT ? + 0`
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
        if (this.tallies.of(queue)[one] === 0) continue
        const filter = [jobStates.indexOf(one), queue, beforeSeq, owner ?? null, limit]
        for (const [seq] of this.#database.rows(newest, filter)) seqs.push(seq as number)
      }
    return seqs
      .sort((a, b) => b - a)
      .slice(0, limit)
      .map((seq) => this.at(seq))
  }

  /** Counts the jobs of one submitter in a queue. */
  tallyOf(queue: string, submitter: string): Record<JobState, number> {
    const sql = `SELECT count(*) FROM job INDEXED BY job_age WHERE state = ? AND queue = ? AND submitter = ?`
    const counts = jobStates.map((state, at) => {
      const isEmpty = this.tallies.of(queue)[state] === 0
      return [state, isEmpty ? 0 : this.#database.rows(sql, [at, queue, submitter])[0]?.[0]]
    })
    return Object.fromEntries(counts)
  }

  /** The same as `list`, without the names of the queues. It may have to look at every job. */
  scan(
    { state, limit }: Pick<JobFilter, 'state' | 'limit'>,
    beforeSeq: number,
    isWanted: (job: Pick<JobEntry, 'queue' | 'submitter'>) => boolean,
  ): readonly JobEntry[] {
    const sql = `SELECT seq, queue, submitter FROM job NOT INDEXED
      WHERE seq < ?1 AND (?2 IS NULL OR state = ?2) ORDER BY seq DESC LIMIT ?3`
    const found: JobEntry[] = []
    for (let seq = beforeSeq; ; ) {
      const rows = this.#database.rows(sql, [
        seq,
        state ? jobStates.indexOf(state) : null,
        scannedMax,
      ])
      for (const [at, queue, submitter] of rows) {
        seq = at as number
        if (isWanted({ queue, submitter } as JobEntry)) found.push(this.at(seq))
        if (found.length === limit) return found
      }
      if (rows.length < scannedMax) return found
    }
  }

  #entries(sql: string, values: readonly SQLInputValue[]): readonly JobEntry[] {
    return this.#database.rows(sql, values).map(entryOf)
  }

  #run(sql: string, values: readonly SQLInputValue[]): void {
    this.#commits.write(() => this.#database.run(sql, values))
  }
}

function storeError(verb: string, path: string | undefined, cause: unknown): JobError {
  const where = path === undefined ? 'in memory' : `in ${path}`
  return jobError(
    'JOB_STORE',
    `the jobs ${where} cannot be ${verb}: ${describeError(cause)}`,
    cause,
    readReason(cause),
  )
}
