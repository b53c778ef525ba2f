// The steps, waits and children of a job as a timeline, a page at a time. Pure.

import type { Phrase, Tone, ViewBlock, ViewLink, ViewRequest, ViewSpan } from '@myelin/feature'
import type { JobStatus } from '../../backend.ts'
import type { HistoryEntry } from '../../steps/history.ts'
import { clipped, jobAction, jobAddress, reasonLengthMax, valueText } from './phrases.ts'
import type { Place } from './places.ts'

const pageLength = 50
const tones: Readonly<Record<HistoryEntry['state'], Tone>> = {
  open: 'active',
  done: 'good',
  failed: 'bad',
  'timed-out': 'warning',
  cancelled: 'quiet',
  unfinished: 'quiet',
  unread: 'warning',
}

export interface TimelineTerms extends Pick<ViewRequest, 'query' | 'nameOf'> {
  readonly place: Place
  readonly job: JobStatus
  /** The starts of the results by the names of their steps. It is null for one that has not been read. */
  readonly results: ReadonlyMap<string, string | undefined | null>
}

/** Without `from` in the query, it shows the last entries. */
export function shownEntries(
  history: readonly HistoryEntry[],
  { from, only }: ViewRequest['query'],
): { fitting: readonly HistoryEntry[]; start: number; shown: readonly HistoryEntry[] } {
  const fitting = history.filter(
    (entry) =>
      !only ||
      (only === 'failures' ? hasFailed(entry) : only === entry.state || only === entry.kind),
  )
  const last = Math.max(0, fitting.length - pageLength)
  const start = from && /^\d+$/.test(from) ? Math.min(Number(from), last) : last
  return { fitting, start, shown: fitting.slice(start, start + pageLength) }
}

export function timelineBlock(history: readonly HistoryEntry[], terms: TimelineTerms): ViewBlock {
  const { place, job, query } = terms
  const { fitting, start, shown } = shownEntries(history, query)
  const end = start + shown.length
  const link = (label: string, from?: number): ViewLink => ({
    label,
    to: jobAddress(place, job.id, { only: query.only, from: from?.toString() }),
  })
  const lastDone = history.findLastIndex(({ state }) => state === 'done' || state === 'timed-out')
  const count = (value: number): string => value.toLocaleString('en')
  return {
    kind: 'timeline',
    id: 'timeline',
    title:
      shown.length < fitting.length
        ? `Timeline: ${count(start + 1)} to ${count(end)} of ${count(fitting.length)}`
        : 'Timeline',
    ...((history.length > pageLength || query.only) && {
      filters: [
        { key: 'only', label: 'Only', choices: ['failures', 'open', 'step', 'wait', 'child'] },
      ],
    }),
    spans: shown.map((entry) => spanOf(entry, terms, history.indexOf(entry) <= lastDone)),
    empty: 'No entry fits.',
    note: job.state === 'running' ? 'A step appears when its first attempt has ended.' : undefined,
    pages: [
      ...(start > 0 ? [link('First', 0), link('Earlier', Math.max(0, start - pageLength))] : []),
      ...(end < fitting.length ? [link('Later', end), link('Last')] : []),
    ],
  }
}

function hasFailed({ state, failures }: HistoryEntry): boolean {
  return state === 'failed' || failures !== undefined
}

function spanOf(
  entry: HistoryEntry,
  { place, job, nameOf, results, query }: TimelineTerms,
  repeatsWork: boolean,
): ViewSpan {
  const { kind, name, state, startedMs, endedMs, dueMs, question, from, value, failures, child } =
    entry
  const error = entry.error ?? failures?.at(-1)?.error
  const result = kind === 'message' ? undefined : results.get(name)
  // With a path of its own, the page scrolls to its top, where the result is.
  const to = {
    path: ['job', job.id, 'result', name],
    query: { at: query.at, only: query.only, from: query.from },
  }
  const isCut = result === null || (result?.length ?? 0) > reasonLengthMax
  const notes: (readonly Phrase[] | false | undefined)[] = [
    question !== undefined && ['Asks: ', valueText(question, reasonLengthMax)],
    from !== undefined && [
      entry.by === undefined ? '' : `${entry.by} at `,
      nameOf(from),
      value === undefined ? ' has sent it' : ` has sent: ${valueText(value, reasonLengthMax)}`,
    ],
    typeof result === 'string' && ['Result: ', result],
    isCut && [{ text: 'Show the whole result', to }],
    failures !== undefined && [`Failed attempts: ${failures.length}`],
    error !== undefined && [
      { text: clipped(error, reasonLengthMax), tone: state === 'done' ? 'quiet' : 'bad' },
    ],
    dueMs !== undefined &&
      state === 'open' && [kind === 'step' ? 'Next attempt ' : 'Ends ', { atMs: dueMs }],
  ]
  const note = notes.flatMap((phrases) => (phrases ? [' · ', ...phrases] : [])).slice(1)
  const canRetry = (job.state === 'dead' || job.state === 'cancelled') && kind !== 'message'
  const retry = {
    name: 'retry',
    label: 'Retry from here',
    from: name,
    ...(repeatsWork && { confirm: 'Run this and all after it again' }),
  }
  return {
    key: `${kind} ${name}${kind === 'message' ? ` ${startedMs}` : ''}`,
    name: [
      child === undefined ? name : { text: name, to: jobAddress(place, child) },
      { text: kind === 'step' ? '' : ` ${kind}`, tone: 'quiet' },
    ],
    state,
    tone: tones[state],
    startMs: startedMs,
    endMs:
      state === 'open'
        ? undefined
        : (endedMs ?? (state === 'unfinished' ? job.endedMs : undefined) ?? startedMs),
    note: note.length > 0 ? note : undefined,
    actions: canRetry ? [jobAction(place, job, retry)] : [],
  }
}
