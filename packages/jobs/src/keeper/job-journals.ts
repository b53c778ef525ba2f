// The changes that steps, sleeps, messages and children make to one job, in every backend.

import { afterSleep, withStep } from '../attempt-rules.ts'
import {
  isEnd,
  type JobState,
  type JournalEntry,
  type NewEntry,
  type SentMessage,
  type Sleep,
} from '../backend.ts'
import { jobError } from '../errors.ts'
import type { ChildEnd } from '../steps/entries.ts'
import type { JobEntry } from './job-entry.ts'
import {
  childEndEntry,
  emptyJournal,
  excessOf,
  type JournalState,
  type ParentLink,
  wakes,
  withEntries,
} from './journal-state.ts'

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
    if (isOpen && !isEnd(state)) this.#arrive(parent, childEndEntry(journal, child.link.name, end))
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
