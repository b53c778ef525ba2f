// The changes that steps, sleeps, messages and children make to one job, in every backend.

import {
  afterSleep,
  afterStepFailure,
  type Failure,
  historyOf,
  withExtras,
  withStep,
} from '../attempt-rules.ts'
import { isEnd, type JobState, type Schedule } from '../backend.ts'
import { jobError } from '../errors.ts'
import { childJobId } from '../job-rules.ts'
import { versionOf } from '../job-versions.ts'
import type {
  JournalEntry,
  NewEntry,
  SenderFacts,
  SentAnswer,
  SentMessage,
  Sleep,
} from '../journal.ts'
import { firstVersion } from '../limits.ts'
import type { ChildEnd } from '../steps/entries.ts'
import { noteEntry, noteOf, senderNote } from '../steps/notes.ts'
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
import { isUnchanged } from './tree-time.ts'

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

  /** The caller stores the job. `version` is that of the worker whose entries these are. */
  append(
    job: JobEntry,
    entries: readonly NewEntry[],
    version: number = firstVersion,
  ): JournalState {
    const { length, steps } = job.journal ?? emptyJournal
    const atMs = this.#parts.nowMs()
    this.#parts.put(
      job.seq,
      length,
      entries.map((entry) => ({ ...entry, atMs })),
    )
    job.journal = withEntries(job, entries)
    if (version > firstVersion) job.journal = { version, ...job.journal }
    if (job.journal.steps > steps) job.history = withStep(job)
    if (entries.some((entry) => noteOf(entry)?.tag === 'cleans-up'))
      job.history = withExtras(historyOf(job), { cleansUp: true })
    return job.journal
  }

  /** What has come during the run wakes the job at once, so no wake-up is lost. */
  sleep(
    job: JobEntry,
    { delayMs, isRetry, messages, children }: Sleep,
    failure?: Pick<Failure, 'worker' | 'stack'>,
  ): void {
    const journal = job.journal ?? emptyJournal
    const { move, nowMs } = this.#parts
    const freeRetries = journal.freeRetries + Number(isRetry)
    const listens = messages.length + children > 0
    const sleep = failure === undefined || listens ? { messages, children } : undefined
    job.history = failure
      ? afterStepFailure(job, failure, nowMs() + (delayMs ?? 0))
      : afterSleep(job)
    job.journal = { ...journal, freeRetries, sleep }
    const isCancelled = job.history.extras?.cancelledMs !== undefined
    if (delayMs === 0 || (journal.hasNews && (listens || isCancelled)))
      move(job, 'waiting', undefined)
    else move(job, 'delayed', delayMs && nowMs() + delayMs)
  }

  /** False unless the job is still in the sleep with which the attempt with this fence has ended. */
  wake(job: JobEntry, fence: number): boolean {
    const sleeps =
      job.state === 'delayed' && job.fence === fence && job.journal?.sleep !== undefined
    if (sleeps) this.#parts.move(job, 'waiting', undefined)
    return sleeps
  }

  /** The caller has found no entry since that concerns the wait. Throws as `send` does. */
  answer(job: JobEntry, answer: SentAnswer, sender: SenderFacts): boolean {
    const { wait, since, untilMs = Infinity } = answer
    const { length, retriedAt } = job.journal ?? emptyJournal
    if (retriedAt > since || length < since) return false
    if (job.history?.extras?.cancelledMs !== undefined)
      throw jobError('JOB_CONFLICT', `the job ${job.id} was cancelled, and takes no answer`)
    if (this.#parts.nowMs() > untilMs)
      throw jobError('JOB_CONFLICT', `the wait "${wait}" of the job ${job.id} has timed out`)
    this.send(job, answer, { ...sender, by: answer.by })
    return true
  }

  /** So many ms pass at once for a job that sleeps. False if it is no longer as it was `seen`. */
  skip(job: JobEntry | undefined, seen: JobEntry, skippedMs: number): boolean {
    if (!isUnchanged(job, seen)) return false
    const dueMs = job.dueMs && job.dueMs - skippedMs
    // A job that has not begun has no deadlines, and any version may still begin it.
    if (versionOf(job) !== undefined) this.append(job, [noteEntry('skip', 'skip', skippedMs)])
    if ((dueMs ?? Infinity) > this.#parts.nowMs()) this.#parts.move(job, 'delayed', dueMs)
    else this.#parts.move(job, 'waiting', undefined)
    return true
  }

  /** Tells the handler of its cancellation, and wakes it. */
  cancel(job: JobEntry): void {
    this.append(job, [noteEntry('cancel', 'cancel', undefined)])
    job.history = withExtras(historyOf(job), { cancelledMs: this.#parts.nowMs() })
    job.error = 'it was cancelled, and cleans up'
    this.#parts.move(job, job.state === 'running' ? 'running' : 'waiting', undefined)
  }

  /** Throws `JOB_CONFLICT` or `JOB_FULL`. */
  send(job: JobEntry, { name, data }: SentMessage, sender: SenderFacts): void {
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
    const note = senderNote(sender)
    if (excessOf(withEntries(job, [note, entry])) === undefined) this.#arrive(job, entry, [note])
    else this.#arrive(job, entry)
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

  #arrive(job: JobEntry, entry: NewEntry, notes: readonly NewEntry[] = []): void {
    const isWoken = wakes(this.append(job, [...notes, entry]), entry) && job.state === 'delayed'
    if (isWoken) this.#parts.move(job, 'waiting', undefined)
    else this.#parts.move(job, job.state, job.dueMs)
  }
}
