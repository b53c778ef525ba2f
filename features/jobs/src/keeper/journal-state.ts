// What a backend knows of the journal of a job without reading it, and the rules for that. Pure.

import { emptyBytes } from '@myelin/base'
import type { JobOrder, JobStatus, Report } from '../backend.ts'
import { childJobId, orderingId } from '../job-rules.ts'
import type { JournalView, NewEntry } from '../journal.ts'
import * as limits from '../limits.ts'
import { decodeField, encodeField } from '../rpc/fields.ts'
import { type ChildEnd, type ChildStart, childEndField, childStartField } from '../steps/entries.ts'
import { isNews } from '../steps/notes.ts'

export interface ChildLink {
  readonly id: string
  /** That of the entry that has last started the child, or the time of a schedule. */
  readonly index: number
}

export interface ParentLink extends ChildLink {
  /** The name that the child has there. */
  readonly name: string
  /** 0 for the child of a schedule. */
  readonly depth: number
  /** The ordering keys that its ancestors hold. */
  readonly keys: readonly string[]
}

/** A job joins the list of its key, is blocked there until it is the first, and leaves after its end. */
export const orderingPhases = ['joining', 'blocked', 'first', 'left'] as const

export interface Ordering {
  /** Of `orderingId`. */
  readonly key: string
  readonly phase: (typeof orderingPhases)[number]
  /** Rises with each `retry`, after which the job joins again. */
  readonly round: number
  /** When its `delayMs` is over. */
  readonly readyMs: number
}

export interface JournalState {
  readonly length: number
  readonly bytes: number
  readonly steps: number
  readonly messages: number
  readonly retriedAt: number
  /** The calls of `retryAfter` since the last new step. */
  readonly freeRetries: number
  /** Whether a message, the end of a child or a cancellation has come since the last run began. */
  readonly hasNews: boolean
  /** Set from a sleep to the next run, which is therefore no new attempt. */
  readonly sleep: JobStatus['sleep']
  /** Those that have not ended. */
  readonly children: readonly ChildLink[]
  readonly parent: ParentLink | undefined
  /** Whether the parent knows that this job has ended. */
  readonly isReported: boolean
  readonly ordering: Ordering | undefined
  readonly schedule: JobStatus['schedule']
  /** That of the workers that the job needs, unless it is the first (job-versions.ts). */
  readonly version?: number
}

export interface NewChild extends ChildStart {
  readonly link: ParentLink
}

export interface Objection {
  readonly outcome: 'failed' | 'refused'
  readonly reason: string
}

interface Journaled extends Pick<JobOrder, 'id' | 'keepMs'> {
  readonly createdMs: number
  readonly journal: JournalState | undefined
}

export const emptyJournal: JournalState = {
  length: 0,
  bytes: 0,
  steps: 0,
  messages: 0,
  retriedAt: 0,
  freeRetries: 0,
  hasNews: false,
  sleep: undefined,
  children: [],
  parent: undefined,
  isReported: false,
  ordering: undefined,
  schedule: undefined,
}

const tooLarge = `steps, messages and children exceed ${limits.journalBytesMax} bytes`

export function withEntries(job: Journaled, entries: readonly NewEntry[]): JournalState {
  const next = { ...(job.journal ?? emptyJournal) }
  for (const entry of entries) {
    const { kind, name, data } = entry
    if (kind === 'child' || kind === 'child-end') {
      const id = childJobId(job, name)
      const others = next.children.filter((child) => child.id !== id)
      next.children = kind === 'child' ? [...others, { id, index: next.length }] : others
    }
    if (kind === 'outcome') [next.steps, next.freeRetries] = [next.steps + 1, 0]
    if (kind === 'message') next.messages += 1
    next.hasNews ||= isNews(entry)
    next.length += 1
    // The child has its input, and the journal keeps no copy.
    if (kind !== 'child') next.bytes += data.length
  }
  return next
}

export function viewOf({ journal }: Pick<Journaled, 'journal'>, nowMs: number): JournalView {
  const { length, retriedAt } = journal ?? emptyJournal
  return { length, retriedAt, nowMs }
}

export function wakes({ sleep }: JournalState, { kind, name }: NewEntry): boolean {
  if (sleep === undefined) return false
  if (kind === 'child-end') return sleep.children > 0
  return sleep.messages.includes(name) || sleep.messages.length >= limits.awaitedTypesMax
}

/** Why the entries or the sleep of a report cannot be stored. */
export function journalObjection(job: Journaled, report: Report): Objection | undefined {
  const { outcome, entries = [], sleep } = report
  if (entries.length === 0 && outcome !== 'asleep') return undefined
  const isOwn = ({ kind, data }: NewEntry): boolean =>
    outcome === 'running' &&
    (kind === 'child'
      ? decodeField(childStartField, data) !== undefined
      : kind === 'outcome' || kind === 'timer' || kind === 'failure')
  if (!entries.every(isOwn) || (outcome === 'asleep' && sleep === undefined))
    return { outcome: 'failed', reason: 'its worker has reported a malformed step or wait' }
  if (entries.some((entry) => needsHeldKey(job, entry)))
    return {
      outcome: 'refused',
      reason: 'a child has the ordering key of an ancestor, so it could never start',
    }
  const reason = entries.length === 0 ? undefined : excessOf(withEntries(job, entries))
  return reason === undefined ? undefined : { outcome: 'refused', reason }
}

function needsHeldKey(job: Journaled, entry: NewEntry): boolean {
  const order = entry.kind === 'child' ? decodeField(childStartField, entry.data)?.order : undefined
  return (
    order?.orderingKey !== undefined &&
    heldKeys(job).includes(orderingId(order.queue, order.orderingKey))
  )
}

function heldKeys({ journal }: Journaled): readonly string[] {
  return (journal?.parent?.keys ?? []).concat(journal?.ordering?.key ?? [])
}

/** The limit that a journal exceeds, in words. */
export function excessOf(journal: JournalState): string | undefined {
  const { length, bytes, steps, messages, children, parent } = journal
  if (steps > limits.stepsMax || length > limits.journalLengthMax)
    return `it has more than ${limits.stepsMax} steps and waits`
  if (messages > limits.messagesMax) return `it has more than ${limits.messagesMax} messages`
  if (children.length > limits.childrenMax)
    return `it has more than ${limits.childrenMax} children at a time`
  if (children.length > 0 && (parent?.depth ?? 0) >= limits.childDepthMax)
    return `its children would be more than ${limits.childDepthMax} levels deep`
  return bytes > limits.journalBytesMax ? `its ${tooLarge}` : undefined
}

/** The job that a `child` entry at this index asks for. Undefined if the entry is malformed. */
export function childOf(
  parent: Journaled,
  { name, data }: NewEntry,
  index: number,
): NewChild | undefined {
  const start = decodeField(childStartField, data)
  const { id, keepMs, journal } = parent
  return (
    start && {
      order: { ...start.order, id: childJobId(parent, name), keepMs, schedule: undefined },
      proof: start.proof,
      link: { id, index, name, depth: (journal?.parent?.depth ?? 0) + 1, keys: heldKeys(parent) },
    }
  )
}

/** The entry with which a parent keeps the end of a child, which may expire long before it. */
export function childEndEntry({ bytes }: JournalState, name: string, end: ChildEnd): NewEntry {
  const message = `with the result of the child "${name}", the job's ${tooLarge}`
  const refusal: ChildEnd = { value: emptyBytes, fault: { code: 'JOB_FULL', message } }
  const fits = bytes + end.value.length <= limits.journalBytesMax
  return { kind: 'child-end', name, data: encodeField(childEndField, fits ? end : refusal) }
}
