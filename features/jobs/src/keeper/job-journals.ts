// The changes that steps, sleeps, messages and children make to one job, in every backend.

import { afterSleep, withStep } from '../attempt-rules.ts'
import {
  isEnd,
  type JobState,
  type JournalEntry,
  type NewEntry,
  type Schedule,
  type SentMessage,
  type Sleep,
} from '../backend.ts'
import { jobError } from '../errors.ts'
import { childJobId } from '../job-rules.ts'
import type { ChildEnd } from '../steps/entries.ts'
import { isBlocked, type JobEntry } from './job-entry.ts'
import {
  childEndEntry,
  emptyJournal,
  excessOf,
  type JournalState,
  type Ordering,
  type ParentLink,
  wakes,
  withEntries,
} from './journal-state.ts'
import { followingTimeMs, nextTimeMs } from './schedule-times.ts'

export interface JournalsParts {
  nowMs(): number
  put(seq: number, first: number, entries: readonly JournalEntry[]): void
  /** Stores the job in this state. */
  move(job: JobEntry, state: JobState, dueMs: number | undefined): void
}

export class JobJournals {
  readonly #parts: JournalsParts

  constructor(parts: JournalsParts) {
    this.#parts = parts
  }

  /** The caller stores the job. */
  append(job: JobEntry, entries: readonly NewEntry[]): JournalState {
    const { length, steps } = job.journal ?? emptyJournal
    const atMs = this.#parts.nowMs()
    this.#parts.put(
      job.seq,
      length,
      entries.map((entry) => ({ ...entry, atMs })),
    )
    job.journal = withEntries(job, entries)
    if (job.journal.steps > steps) job.history = withStep(job)
    return job.journal
  }

  /** What has come during the run wakes the job at once, so no wake-up is lost. */
  sleep(job: JobEntry, { delayMs, isRetry, messages, children }: Sleep): void {
    const journal = job.journal ?? emptyJournal
    const freeRetries = journal.freeRetries + Number(isRetry)
    job.history = afterSleep(job)
    job.journal = { ...journal, freeRetries, sleep: { messages, children } }
    const { move, nowMs } = this.#parts
    if (delayMs === 0 || (journal.hasNews && messages.length + children > 0))
      move(job, 'waiting', undefined)
    else move(job, 'delayed', delayMs && nowMs() + delayMs)
  }

  /** Throws `JOB_CONFLICT` or `JOB_FULL`. */
  send(job: JobEntry, { name, data }: SentMessage): void {
    if (isEnd(job.state))
      throw jobError('JOB_CONFLICT', `the job ${job.id} is ${job.state}, and takes no message`)
    if (job.journal?.schedule !== undefined)
      throw jobError(
        'JOB_CONFLICT',
        `the job ${job.id} is a schedule; send the message to its child`,
      )
    const entry: NewEntry = { kind: 'message', name, data }
    const excess = excessOf(withEntries(job, [entry]))
    if (excess !== undefined)
      throw jobError('JOB_FULL', `the job ${job.id} is full: with this message, ${excess}`)
    this.#arrive(job, entry)
  }

  /** Does nothing unless the parent still waits for this start of the child. */
  childEnded(parent: JobEntry, child: { id: string; link: ParentLink }, end: ChildEnd): void {
    const { journal = emptyJournal, state } = parent
    const isOpen = journal.children.some(
      ({ id, index }) => id === child.id && index === child.link.index,
    )
    if (!isOpen || isEnd(state)) return
    if (journal.schedule !== undefined) {
      parent.error = end.fault?.message
      this.amend(parent, { children: [] })
    } else this.#arrive(parent, childEndEntry(journal, child.link.name, end))
  }

  /** Lets a job that has ended wait again, behind the others with its ordering key. */
  revive(job: JobEntry): void {
    const { length: retriedAt, ordering: before, schedule } = job.journal ?? emptyJournal
    const ordering: Ordering | undefined = before && {
      ...before,
      phase: 'joining',
      round: before.round + 1,
      readyMs: 0,
    }
    job.journal &&= { ...job.journal, retriedAt, freeRetries: 0, sleep: undefined, ordering }
    // No time of a schedule comes twice, even if the clock was set back.
    const dueMs =
      schedule && nextTimeMs(schedule, Math.max(this.#parts.nowMs(), job.startedMs ?? 0))
    this.#parts.move(job, (ordering ?? schedule) === undefined ? 'waiting' : 'delayed', dueMs)
  }

  /**
   * A schedule is due. It names one child however many times it has missed, and none while its last has
   * not ended. The backend then starts that child. Throws `JOB_INPUT` if there is no further time.
   */
  fire(job: JobEntry, schedule: Schedule): void {
    const { journal = emptyJournal, dueMs = 0 } = job
    const nowMs = this.#parts.nowMs()
    const nextMs = followingTimeMs(schedule, dueMs, nowMs)
    if (journal.children.length === 0) {
      job.startedMs = nowMs
      job.journal = { ...journal, children: [{ id: childJobId(job, `${dueMs}`), index: dueMs }] }
    }
    this.#parts.move(job, 'delayed', nextMs)
  }

  /** Notes where the job is in the list of its ordering key. The first may start. */
  place(job: JobEntry, phase: Ordering['phase']): void {
    const { journal, state, dueMs } = job
    if (journal?.ordering === undefined || (phase !== 'left' && !isBlocked(job))) return
    const { move, nowMs } = this.#parts
    const { readyMs } = journal.ordering
    job.journal = { ...journal, ordering: { ...journal.ordering, phase } }
    if (phase !== 'first') move(job, state, dueMs)
    else if (readyMs > nowMs()) move(job, 'delayed', readyMs)
    else move(job, 'waiting', undefined)
  }

  /** Stores the job with these changes. */
  amend(job: JobEntry, changes: Partial<JournalState>): void {
    job.journal = { ...(job.journal ?? emptyJournal), ...changes }
    this.#parts.move(job, job.state, job.dueMs)
  }

  #arrive(job: JobEntry, entry: NewEntry): void {
    const isWoken = wakes(this.append(job, [entry]), entry) && job.state === 'delayed'
    if (isWoken) this.#parts.move(job, 'waiting', undefined)
    else this.#parts.move(job, job.state, job.dueMs)
  }
}
