// The states of a keeper's jobs and the steps between them, on one opening of its file. Every step
// changes the row at once. Its caller confirms it when `rows.settled()` has resolved.

import { type Clock, emptyBytes, equalBytes, type Random } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import {
  type AttemptHistory,
  type Failure,
  firstHistory,
  isCleaningUp,
  isolationOf,
  judgeFailure,
  withCheckpoint,
} from '../attempt-rules.ts'
import {
  type Assignment,
  isEnd,
  type JobEnd,
  type JobOrder,
  type JobState,
  type Page,
  type Position,
  type Report,
} from '../backend.ts'
import { cancelledJob, hasCode, jobError, lostLease } from '../errors.ts'
import { nextFence, resume, withMark } from '../job-rules.ts'
import type { Sleep } from '../journal.ts'
import {
  cleanUpMsMin,
  freeRetriesMax,
  queuesMax,
  reasonLengthMax,
  spanMsMax,
  sweptMax,
} from '../limits.ts'
import { taskDigest } from '../result-proof.ts'
import type { Hold } from '../rpc/records.ts'
import { noteEntry } from '../steps/notes.ts'
import { adopt, hasScheduleOf, type JobEntry, newEntry, versionedLane } from './job-entry.ts'
import { JobJournals } from './job-journals.ts'
import type { JobRows } from './job-rows.ts'
import { emptyJournal, journalObjection, type ParentLink } from './journal-state.ts'
import { reportObjection } from './report-checks.ts'
import { parentOf } from './tree-time.ts'

/** What a store needs of its file. */
export interface StateRows
  extends Pick<
    JobRows,
    'running' | 'find' | 'lanes' | 'due' | 'nextSeq' | 'insert' | 'update' | 'delete'
  > {
  readonly tallies: Pick<JobRows['tallies'], 'isActive' | 'hasRoomFor'>
  readonly values: Pick<
    JobRows['values'],
    | `put${'Input' | 'Checkpoint' | 'Result' | 'Parts' | 'Entries'}`
    | ('input' | 'checkpoint' | 'result' | 'parts' | 'cutParts')
  >
}

export interface StatesParts<Rows = JobRows> {
  readonly rows: Rows
  readonly clock: Clock
  readonly random: Random
  /** Whether each result is one that this process has just signed, with a key in its memory. */
  readonly signsResults?: boolean | undefined
  /** Called after each step. */
  changed(entry: JobEntry, before: JobState | undefined): void
}

/** What the backend knows about the worker of a failed attempt. */
export type Blame = Pick<Failure, 'worker' | 'isExcused'>

type Reporting = Blame & { readonly version?: number | undefined }

export class JobStates<Rows extends StateRows = JobRows> {
  readonly rows: Rows
  readonly journals: JobJournals
  readonly #parts: StatesParts<Rows>
  /** The running jobs, each with the digest of its task once that is known. */
  readonly #running = new Map<string, { readonly entry: JobEntry; task?: Uint8Array }>()
  readonly #lanes = new Map<string, Set<number>>()

  constructor(parts: StatesParts<Rows>) {
    this.#parts = parts
    this.rows = parts.rows
    this.journals = new JobJournals({
      nowMs: () => this.#nowMs,
      put: (seq, first, entries) => this.rows.values.putEntries(seq, first, entries),
      move: (entry, state, dueMs) => this.#move(entry, state, dueMs),
    })
    for (const entry of this.rows.running()) this.#running.set(entry.id, { entry })
  }

  get running(): readonly JobEntry[] {
    return Array.from(this.#running.values(), ({ entry }) => entry)
  }

  find(id: string): JobEntry | undefined {
    return this.#running.get(id)?.entry ?? this.rows.find(id)
  }

  /** Those in which jobs may wait. The caller removes the empty ones. */
  lanesOf(queue: string): Set<number> {
    const { tallies } = this.rows
    if (this.#lanes.size > 2 * queuesMax)
      for (const name of this.#lanes.keys()) if (!tallies.isActive(name)) this.#lanes.delete(name)
    const lanes = this.#lanes.get(queue) ?? this.rows.lanes(queue)
    this.#lanes.set(queue, lanes)
    return lanes
  }

  /** Whether the order has been submitted before. Throws `JOB_CONFLICT` if its id names another job. */
  knows(order: JobOrder, submitter: AgentId): boolean {
    const entry = this.find(order.id)
    if (entry === undefined) return false
    const isOwn =
      (entry.submitter === submitter || order.idempotencyKey !== undefined) &&
      entry.queue === order.queue &&
      hasScheduleOf(entry, order)
    if (isOwn && equalBytes(this.rows.values.input(entry.seq), order.input)) return true
    throw conflict(order)
  }

  add(order: JobOrder, submitter: AgentId, parent?: ParentLink): void {
    const { rows } = this
    this.#requireRoomFor(order.queue)
    const entry = newEntry(order, rows.nextSeq(), submitter, this.#nowMs)
    adopt(entry, parent)
    rows.insert(entry)
    rows.values.putInput(entry.seq, order.input)
    this.#changed(entry, undefined)
  }

  begin(entry: JobEntry, worker: AgentId, labels?: Assignment['labels']): Assignment {
    const isolation = isolationOf(entry)
    amend(entry, { lease: isolation && 'unconfirmed' })
    const { values } = this.rows
    const { id, seq, submitter, timeLimitMs, trace, parts, checkpointAt: index } = entry
    const input = values.input(seq)
    const checkpoint = index === undefined ? undefined : { value: values.checkpoint(seq), index }
    entry.startedMs = this.#nowMs
    const { length, retriedAt, sleep } = entry.journal ?? emptyJournal
    // A sleep clears `failedAt`, unless it follows the failure of a step.
    if (sleep === undefined || entry.history?.failedAt.length) entry.attempt += 1
    entry.journal &&= { ...entry.journal, sleep: undefined, hasNews: false }
    entry.fence = nextFence(entry.fence, entry.startedMs)
    entry.serial = 0
    entry.worker = worker
    this.#running.set(id, { entry, task: taskDigest(entry.queue, input) })
    this.#move(entry, 'running', undefined)
    const { attempt, fence } = entry
    return {
      id,
      submitter,
      input,
      attempt,
      fence,
      timeLimitMs,
      trace,
      checkpoint,
      parts,
      isOnlyAttempt: entry.attempts === 1,
      isolation,
      journal: { length, retriedAt, nowMs: entry.startedMs },
      hasParent: parentOf(entry) !== undefined,
      labels,
    }
  }

  /** Gives a job back to the attempt from which it was reclaimed, unless another has begun since. */
  reinstate({ id, fence }: Hold, worker: AgentId): boolean {
    const entry = this.find(id)
    if (entry?.state !== 'waiting' || entry.history?.lease !== 'reclaimed') return false
    if (entry.fence !== fence || entry.worker !== worker) return false
    // The loss stays counted, or a handler that always blocks beyond its lease would never end.
    amend(entry, { lease: undefined })
    this.#running.set(id, { entry })
    this.#move(entry, 'running', undefined)
    return true
  }

  /** The job, if the attempt still runs. Throws `JOB_LOST` or `JOB_CANCELLED`. */
  held({ id, fence }: Hold, worker: AgentId): JobEntry {
    const entry = this.find(id)
    const isOwn = entry?.fence === fence && entry.worker === worker
    if (isOwn && entry.state === 'running') return entry
    throw isOwn && entry.state === 'cancelled' ? cancelledJob(id) : lostLease(id)
  }

  isRepeated({ id, fence }: Hold, worker: AgentId, { serial }: Report): boolean {
    const entry = this.find(id)
    return entry?.fence === fence && entry.worker === worker && serial <= entry.serial
  }

  /** A report that cannot be true ends the attempt. It then throws `JOB_LOST`. */
  report(entry: JobEntry, report: Report, { version, ...blame }: Reporting = {}): void {
    const { outcome, parts, checkpoint, result = emptyBytes, proof = emptyBytes } = report
    const bytes = parts.reduce((sum, part) => sum + part.length + 4, 0)
    const digest = (): Uint8Array =>
      this.#running.get(entry.id)?.task ??
      taskDigest(entry.queue, this.rows.values.input(entry.seq))
    const task = this.#parts.signsResults ? undefined : digest
    const objection =
      journalObjection(entry, report) ?? reportObjection(entry, report, { bytes, task })
    if (objection !== undefined) {
      this.fail(entry, { ...objection, ...blame })
      throw jobError('JOB_LOST', objection.reason)
    }
    entry.serial = report.serial
    amend(entry, { lease: undefined })
    entry.partBytes += bytes
    if (parts.length > 0 || (outcome === 'done' && report.index < entry.parts))
      this.#write(entry, report)
    if (checkpoint !== undefined) {
      this.rows.values.putCheckpoint(entry.seq, checkpoint.value)
      entry.checkpointAt = checkpoint.index
      entry.history = withCheckpoint(entry, checkpoint.value)
    }
    if (report.entries?.length) this.journals.append(entry, report.entries, version)
    if (outcome === 'running') this.#move(entry, 'running', undefined)
    else if (outcome === 'asleep') this.#sleep(entry, report.sleep as Sleep, report.error)
    else if (outcome === 'failed' && report.sleep !== undefined) {
      entry.error = report.error
      this.journals.sleep(entry, report.sleep, { ...blame, stack: report.stack })
    } else if (outcome !== 'done')
      this.fail(entry, { outcome, reason: report.error, stack: report.stack, ...blame })
    else if (entry.history?.extras?.cancelledMs !== undefined) this.#end(entry, 'cancelled')
    else {
      this.rows.values.putResult(entry.seq, result, proof)
      entry.error = undefined
      amend(entry, { stack: undefined })
      this.#end(entry, 'done')
    }
  }

  /** With `isReclaimed`, the worker has not ended the attempt itself, and may still be running it. */
  fail(entry: JobEntry, failure: Failure, { isReclaimed = false } = {}): void {
    const { outcome, reason = 'the worker has given no reason' } = failure
    if (outcome === 'returned' || (outcome === 'lost' && entry.history?.lease === 'unconfirmed')) {
      entry.attempt -= 1
      this.#move(entry, 'waiting', undefined)
      return
    }
    const { history, delayMs } = judgeFailure(entry, failure, {
      random: this.#parts.random,
      nowMs: this.#nowMs,
    })
    const isSuspect = outcome === 'lost' && delayMs === undefined && history.losses > 1
    const hint = `; the job has lost ${history.losses} workers: it crashes or blocks them, or each was killed`
    entry.error = isSuspect
      ? reason.slice(0, reasonLengthMax - hint.length).toWellFormed() + hint
      : reason
    entry.history = isReclaimed ? { ...history, lease: 'reclaimed' } : history
    const isCancelled = history.extras?.cancelledMs !== undefined
    if (delayMs === undefined) this.#end(entry, isCancelled ? 'cancelled' : 'dead')
    else if (delayMs === 0) this.#move(entry, 'waiting', undefined)
    else this.#move(entry, 'delayed', this.#nowMs + delayMs)
  }

  cancel(entry: JobEntry): void {
    if (!isEnd(entry.state)) this.#end(entry, 'cancelled')
  }

  /** A job whose handler cleans up gets runs for that first. A later call by a user ends it, in case that they hang. */
  askToCancel(entry: JobEntry, { isOfUser = false } = {}): void {
    const { cleansUp, cancelledMs } = entry.history?.extras ?? {}
    if (isEnd(entry.state)) return
    const isLate = isOfUser && this.#nowMs - (cancelledMs ?? Infinity) >= cleanUpMsMin
    if (!cleansUp || isLate) this.cancel(entry)
    else if (cancelledMs === undefined) this.journals.cancel(entry)
  }

  /** With `from`, the step or wait of that name and all that were stored after it begin again. */
  retry(entry: JobEntry, from?: string): void {
    if (isCleaningUp(entry))
      throw jobError(
        'JOB_CONFLICT',
        `the job ${entry.id} still cleans up; retry it when it has ended`,
      )
    if (entry.state !== 'dead' && entry.state !== 'cancelled') return
    this.#requireRoomFor(entry.queue)
    if (from !== undefined) this.journals.append(entry, [noteEntry('rewind', from, undefined)])
    entry.attempt = 0
    entry.history = firstHistory(entry.history?.extras?.isAttemptsSet)
    entry.endedMs = undefined
    this.journals.revive(entry)
  }

  /** The parent was retried, and has started the child again. One that is done only tells it so. */
  restartChild(child: JobEntry, parent: ParentLink): void {
    if (parent.index <= (child.journal?.parent?.index ?? Infinity)) return
    if (isCleaningUp(child)) this.cancel(child)
    this.retry(child)
    this.journals.amend(child, { parent, isReported: false })
  }

  /** Ends the delay of a job. */
  release(entry: JobEntry): void {
    const schedule = entry.journal?.schedule
    try {
      if (schedule === undefined) this.#move(entry, 'waiting', undefined)
      else this.journals.fire(entry, schedule)
    } catch (error) {
      if (!hasCode(error, 'JOB_INPUT')) throw error
      this.fail(entry, { outcome: 'refused', reason: error.message })
    }
  }

  /** Lets delayed jobs wait for their turn, and deletes those whose time is over. */
  sweep(): void {
    for (const entry of this.rows.due(this.#nowMs, sweptMax)) {
      if (isEnd(entry.state)) this.delete(entry)
      else this.release(entry)
    }
  }

  /** A job that has not ended is cancelled first, so that its readers stop waiting. */
  delete(entry: JobEntry): void {
    this.cancel(entry)
    this.rows.delete(entry)
  }

  page(entry: JobEntry, given: Position | undefined): Page {
    const { seq, state, marks, parts: count } = entry
    const from = given === undefined ? { fence: 0, index: count } : resume(marks, count, given)
    const parts = from.index < count ? this.rows.values.parts(seq, from.index) : []
    if (!isEnd(state) || from.index + parts.length < count) return { from, parts, end: undefined }
    const { result, proof } = state === 'done' ? this.rows.values.result(seq) : {}
    return { from, parts, end: { state, error: entry.error, result, proof } as JobEnd }
  }

  get #nowMs(): number {
    return Math.floor(this.#parts.clock.wallMs())
  }

  #requireRoomFor(queue: string): void {
    if (this.rows.tallies.hasRoomFor(queue)) return
    const message = `the keeper has ${queuesMax} queues with unfinished jobs; use one of them`
    throw jobError('JOB_FULL', message)
  }

  #sleep(entry: JobEntry, sleep: Sleep, remark: string | undefined): void {
    const reason = `it has asked for a retry more than ${freeRetriesMax} times without a new step`
    entry.error = remark
    if (sleep.isRetry && (entry.journal?.freeRetries ?? 0) >= freeRetriesMax)
      this.fail(entry, { outcome: 'refused', reason })
    else this.journals.sleep(entry, sleep)
  }

  #write(entry: JobEntry, { index, parts }: Report): void {
    const { values } = this.rows
    const { fence, seq } = entry
    if (index < entry.parts) values.cutParts(seq, index)
    values.putParts(seq, index, parts)
    entry.marks = withMark(entry.marks, { fence, index })
    entry.parts = index + parts.length
  }

  #end(entry: JobEntry, state: JobEnd['state']): void {
    entry.endedMs = this.#nowMs
    // Once a stopped schedule had expired, the next start of its program would submit it anew.
    const keepMs = entry.journal?.schedule === undefined ? entry.keepMs : spanMsMax
    this.#move(entry, state, entry.endedMs + keepMs)
  }

  #move(entry: JobEntry, state: JobState, dueMs: number | undefined): void {
    const before = entry.state
    entry.state = state
    entry.dueMs = dueMs
    this.rows.update(entry, before)
    if (state !== 'running') this.#running.delete(entry.id)
    this.#changed(entry, before)
  }

  #changed(entry: JobEntry, before: JobState | undefined): void {
    if (entry.state === 'waiting') this.#lanes.get(entry.queue)?.add(versionedLane(entry))
    this.#parts.changed(entry, before)
  }
}

function amend(entry: JobEntry, changes: Partial<AttemptHistory>): void {
  if (entry.history !== undefined) entry.history = { ...entry.history, ...changes }
}

export function conflict({ id, idempotencyKey, schedule }: JobOrder): Error {
  const difference = schedule === undefined ? 'input or schedule' : 'input, schedule or option'
  const what = idempotencyKey === undefined ? 'the id' : 'the idempotency key'
  return jobError(
    'JOB_CONFLICT',
    `${what} names the job ${id}, which has another ${difference}; use a new key, or delete that job`,
  )
}
