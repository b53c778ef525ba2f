// A job as its keeper has it, without its values.

import type { AgentId } from '@myelin/identity'
import { type AttemptHistory, firstHistory, historyOf, waitingLane } from '../attempt-rules.ts'
import type { JobOrder, JobState, JobStatus, Position } from '../backend.ts'
import { isEnd } from '../backend.ts'
import type { JobNames } from '../job-names.ts'
import { orderingId, resume } from '../job-rules.ts'
import { versionOf } from '../job-versions.ts'
import { journalLane } from '../limits.ts'
import { emptyJournal, type JournalState } from './journal-state.ts'
import { nextTimeMs, withHashedTimes } from './schedule-times.ts'

export interface JobEntry
  extends Pick<
    JobOrder,
    | 'id'
    | 'queue'
    | 'priority'
    | 'attempts'
    | 'backoffMs'
    | 'timeLimitMs'
    | 'keepMs'
    | 'lane'
    | 'trace'
  > {
  /** The place in the order of submission. */
  readonly seq: number
  readonly submitter: AgentId
  readonly createdMs: number
  state: JobState
  /** When a delayed job may run, or one that has ended is deleted. */
  dueMs: number | undefined
  attempt: number
  fence: number
  /** That of the last report of the attempt with this fence. */
  serial: number
  worker: AgentId | undefined
  startedMs: number | undefined
  endedMs: number | undefined
  error: string | undefined
  parts: number
  /** Of all parts that were ever written. */
  partBytes: number
  marks: readonly Position[]
  /** The index of the checkpoint, if there is one. */
  checkpointAt: number | undefined
  history: AttemptHistory | undefined
  /** Undefined until the job has a step, a sleep, a message, a parent, an ordering key or a schedule. */
  journal: JournalState | undefined
}

export function newEntry(
  order: JobOrder,
  seq: number,
  submitter: AgentId,
  nowMs: number,
): JobEntry {
  const { id, queue, priority, attempts, backoffMs, timeLimitMs, keepMs, lane, trace, delayMs } =
    order
  return {
    seq,
    id,
    queue,
    submitter,
    createdMs: nowMs,
    lane,
    priority,
    attempts,
    backoffMs,
    timeLimitMs,
    keepMs,
    trace,
    state: delayMs > 0 ? 'delayed' : 'waiting',
    dueMs: delayMs > 0 ? nowMs + delayMs : undefined,
    attempt: 0,
    fence: 0,
    serial: 0,
    worker: undefined,
    startedMs: undefined,
    endedMs: undefined,
    error: undefined,
    parts: 0,
    partBytes: 0,
    marks: [],
    checkpointAt: undefined,
    history: firstHistory(order.isAttemptsSet),
    journal: undefined,
    ...heldBack(order, nowMs),
  }
}

/** How a job begins that may not simply wait for its turn. */
function heldBack(
  order: JobOrder,
  nowMs: number,
): Pick<JobEntry, 'state' | 'dueMs' | 'journal'> | undefined {
  const { queue, orderingKey, delayMs } = order
  const schedule = order.schedule && withHashedTimes(order.schedule, order.id)
  if (schedule !== undefined)
    return {
      state: 'delayed',
      dueMs: nextTimeMs(schedule, nowMs),
      journal: { ...emptyJournal, schedule },
    }
  if (orderingKey === undefined) return undefined
  const key = orderingId(queue, orderingKey)
  const ordering = { key, phase: 'joining', round: 0, readyMs: delayMs && nowMs + delayMs } as const
  return { state: 'delayed', dueMs: undefined, journal: { ...emptyJournal, ordering } }
}

/** Makes a new job the child of another. */
export function adopt(entry: JobEntry, parent: JournalState['parent']): void {
  if (parent !== undefined) entry.journal = { ...(entry.journal ?? emptyJournal), parent }
}

/** The options of a schedule count too, because all its children get them. */
export function hasScheduleOf(entry: JobEntry, order: JobOrder): boolean {
  const [own, given] = [entry.journal?.schedule, order.schedule]
  if (own === undefined || given === undefined) return own === given
  const terms = ['priority', 'attempts', 'backoffMs', 'timeLimitMs', 'lane'] as const
  const crons = [given.cron, withHashedTimes(given, order.id).cron]
  const isSameTime = crons.includes(own.cron) && own.timeZone === given.timeZone
  return isSameTime && terms.every((term) => entry[term] === order[term])
}

export function isBlocked({ state, journal }: JobEntry): boolean {
  const phase = journal?.ordering?.phase
  return state === 'delayed' && (phase === 'joining' || phase === 'blocked')
}

/** What the job has yet to do in the list of its ordering key. */
export function orderingTask({ state, journal }: JobEntry): 'join' | 'leave' | undefined {
  const phase = journal?.ordering?.phase ?? 'left'
  if (isEnd(state)) return phase === 'left' ? undefined : 'leave'
  return phase === 'joining' ? 'join' : undefined
}

/** The lane in which a job is filed while it waits. */
export function filedLane(entry: JobEntry, lane: number = waitingLane(entry)): number {
  return entry.journal === undefined ? lane : journalLane + lane
}

/** The same at a keeper, where the jobs of each version have lanes of their own. */
export function versionedLane(entry: JobEntry): number {
  return filedLane(entry) + journalLane * (versionOf(entry) ?? 0)
}

export function statusOf(
  entry: JobEntry,
  { workers, isPaused, idempotencyKey, labels }: Pick<JobStatus, 'workers' | 'isPaused'> & JobNames,
): JobStatus {
  const { failures, losses, handovers, stack } = historyOf(entry)
  const { id, queue, state, submitter, worker, priority, attempt, attempts, parts, error } = entry
  const { createdMs, startedMs, dueMs, endedMs, trace } = entry
  return {
    id,
    queue,
    state,
    submitter,
    worker,
    workers,
    priority,
    attempt,
    attempts,
    failures,
    losses,
    handovers,
    isPaused,
    steps: entry.journal?.steps ?? 0,
    sleep: state === 'delayed' ? entry.journal?.sleep : undefined,
    isBlocked: isBlocked(entry),
    schedule: entry.journal?.schedule,
    parent: entry.journal?.parent?.id,
    parts,
    error,
    stack,
    createdMs,
    startedMs,
    dueMs: isEnd(state) ? undefined : dueMs,
    endedMs,
    expiresMs: isEnd(state) ? dueMs : undefined,
    trace,
    idempotencyKey,
    labels,
    version: versionOf(entry),
  }
}

/** Whether a reader has something to learn. */
export function hasNews(entry: JobEntry, from: Position | undefined): boolean {
  if (isEnd(entry.state) || from === undefined) return isEnd(entry.state)
  const { index } = resume(entry.marks, entry.parts, from)
  return index < from.index || index < entry.parts
}
