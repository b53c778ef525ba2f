// The steps, waits and children of a job as a timeline, a page at a time. A long value and a child open in place.

import type { Phrase, Tone, ViewBlock, ViewLink, ViewRequest, ViewSpan } from '@myelin/feature'
import { isEnd, type JobStatus } from '../../backend.ts'
import type { HistoryEntry } from '../../steps/history.ts'
import { type Journal, valueLengthMax } from './job-watch.ts'
import { senderOf } from './outcomes.ts'
import {
  askingWord,
  errorWords,
  jobAction,
  jobAddress,
  jobTitle,
  reasonLengthMax,
  reasonOf,
  stateBadge,
  valueText,
  waitTitle,
} from './phrases.ts'
import type { StoreWatch } from './store-watch.ts'

const pageLength = 50
/** Of a child that is open. */
const childEntriesMax = 20
/** Further ones close the oldest. */
const openMax = 5
const tones: Readonly<Record<HistoryEntry['state'], Tone>> = {
  open: 'active',
  done: 'good',
  failed: 'bad',
  'timed-out': 'warning',
  cancelled: 'quiet',
  unfinished: 'quiet',
  unread: 'warning',
}
const kinds = {
  failures: 'Failures',
  open: 'Open',
  step: 'Steps',
  wait: 'Waits',
  child: 'Children',
}

export interface TimelineTerms extends Pick<ViewRequest, 'query' | 'nameOf'> {
  readonly store: StoreWatch
  readonly job: JobStatus
  readonly journal: Journal
  /** Of a child that is open. */
  readonly depth?: number
}

/** What has been read about one entry. */
interface Details {
  /** The start of its result. It is null if that has not been read. */
  readonly result: string | undefined | null
  readonly child: JobStatus | undefined
}

/** Without `from` in the query, it shows the last entries. */
export async function timelineBlock(terms: TimelineTerms): Promise<ViewBlock> {
  const { store, job, journal, query } = terms
  const { history } = journal
  const { only, from } = query
  const fitting = history.filter(
    (entry) =>
      !only ||
      (only === 'failures' ? hasFailed(entry) : only === entry.state || only === entry.kind),
  )
  const last = Math.max(0, fitting.length - pageLength)
  const start = from && /^\d+$/.test(from) ? Math.min(Number(from), last) : last
  const shown = fitting.slice(start, start + pageLength)
  const end = start + shown.length
  const link = (label: string, from?: number): ViewLink => ({
    label,
    to: jobAddress(store.location, job.id, { only, from: from?.toString() }),
  })
  const count = (value: number): string => value.toLocaleString('en')
  return {
    kind: 'timeline',
    id: 'timeline',
    title:
      shown.length < fitting.length
        ? `Timeline: ${count(start + 1)} to ${count(end)} of ${count(fitting.length)}`
        : 'Timeline',
    ...((history.length > pageLength || only) && {
      filters: [{ key: 'only', label: 'Only', choices: Object.keys(kinds), labels: kinds }],
    }),
    spans: await spansOf(shown, terms),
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

async function spansOf(
  entries: readonly HistoryEntry[],
  terms: TimelineTerms,
): Promise<ViewSpan[]> {
  const { store, job, journal, query } = terms
  const watch = await store.job(job)
  const indexOf = ({ kind, name }: HistoryEntry): number | undefined =>
    kind === 'message' ? undefined : journal.resultAt.get(name)
  const { value: starts } = await watch.stepResults(entries.flatMap((one) => indexOf(one) ?? []))
  const open = query.open?.split('\n').slice(-openMax) ?? []
  const reading = entries.map(async (entry): Promise<ViewSpan[]> => {
    const index = indexOf(entry)
    const result = index === undefined ? undefined : starts?.has(index) ? starts.get(index) : null
    const fold = `${job.id.slice(-8)} ${encodeURIComponent(entry.name.toWellFormed())}`
    const isOpen = open.includes(fold)
    const needsChild = entry.child !== undefined && (isOpen || entry.state === 'open')
    const child = needsChild ? await store.location.find(entry.child) : undefined
    const span = spanOf(entry, { result, child }, terms)
    const isLong = [result, textOf(entry.question), textOf(entry.value), errorOf(entry)].some(
      (text) => text === null || (text?.length ?? 0) > reasonLengthMax,
    )
    if (!isLong && entry.child === undefined) return [span]
    if (!isOpen) return [{ ...span, fold }]
    const whole = index === undefined ? undefined : await watch.stepResult(index)
    const listings = listingsOf(entry, whole?.value ?? whole?.says)
    const note = noteOf(entry, { result: undefined, child }, { ...terms, isOpen })
    return [{ ...span, fold, note, listings }, ...(child ? await childSpans(child, terms) : [])]
  })
  return (await Promise.all(reading)).flat()
}

async function childSpans(job: JobStatus, terms: TimelineTerms): Promise<ViewSpan[]> {
  const { value: journal } = await (await terms.store.job(job)).journal(job)
  if (journal === undefined) return []
  const depth = (terms.depth ?? 0) + 1
  return await spansOf(journal.history.slice(-childEntriesMax), { ...terms, job, journal, depth })
}

function spanOf(entry: HistoryEntry, details: Details, terms: TimelineTerms): ViewSpan {
  const { store, job, journal, depth = 0 } = terms
  const { kind, name, state, startedMs, endedMs } = entry
  const canRetry = depth === 0 && isEnd(job.state) && job.state !== 'done' && kind !== 'message'
  const repeatsWork = (): boolean =>
    journal.history
      .slice(journal.history.indexOf(entry))
      .some((one) => one.state === 'done' || one.state === 'timed-out')
  const retry = { name: 'retry', label: 'Retry from here', from: name }
  const confirm = 'Run this and all after it again'
  const isAsking = journal.waits.includes(entry)
  const { badge, tone } = details.child
    ? stateBadge(details.child)
    : isAsking
      ? { badge: askingWord, tone: 'active' as const }
      : { badge: state.replace('-', ' '), tone: tones[state] }
  return {
    key: `${depth > 0 ? `${job.id} ` : ''}${kind} ${name}${kind === 'message' ? ` ${startedMs}` : ''}`,
    name: [waitTitle(name), { text: kind === 'step' ? '' : ` ${kind}`, tone: 'quiet' }],
    state: badge,
    tone,
    startMs: startedMs,
    endMs:
      state === 'open'
        ? undefined
        : (endedMs ?? (state === 'unfinished' ? job.endedMs : undefined) ?? startedMs),
    note: noteOf(entry, details, terms),
    ...(depth > 0 && { depth }),
    actions: canRetry
      ? [jobAction(store.location, job, { ...retry, ...(repeatsWork() && { confirm }) })]
      : [],
  }
}

/** An open span has its values below, as listings. */
function noteOf(
  entry: HistoryEntry,
  { result, child }: Details,
  { store, nameOf, isOpen = false }: TimelineTerms & { readonly isOpen?: boolean },
): Phrase[] | undefined {
  const { kind, state, dueMs, question, from, value, failures } = entry
  const error = errorOf(entry)
  const reason = child && !isEnd(child.state) && reasonOf(child)
  const notes: (readonly Phrase[] | false | undefined)[] = [
    from !== undefined && [
      senderOf(entry, nameOf),
      value === undefined || isOpen
        ? ' has sent it'
        : ` has sent: ${valueText(value, reasonLengthMax)}`,
    ],
    question !== undefined && !isOpen && ['Asks: ', valueText(question, reasonLengthMax)],
    child && [{ text: jobTitle(child), to: jobAddress(store.location, child.id) }],
    entry.child !== undefined && isOpen && !child && ['The job is no longer stored'],
    reason,
    typeof result === 'string' && [
      'Result: ',
      {
        text: result,
        isCode: true,
        ...(result.length <= reasonLengthMax && { copy: true as const }),
      },
    ],
    failures !== undefined && [`Failed attempts: ${failures.length}`],
    error !== undefined &&
      !isOpen && [{ text: errorWords(error), tone: state === 'done' ? 'quiet' : 'bad' }],
    dueMs !== undefined &&
      state === 'open' && [kind === 'step' ? 'Next attempt ' : 'Ends ', { atMs: dueMs }],
  ]
  const note = notes.flatMap((phrases) => (phrases ? [' · ', ...phrases] : [])).slice(1)
  return note.length > 0 ? note : undefined
}

function listingsOf(
  entry: HistoryEntry,
  result: string | undefined,
): NonNullable<ViewSpan['listings']> {
  const texts = {
    Question: textOf(entry.question),
    Message: textOf(entry.value),
    Result: result,
    Error: textOf(errorOf(entry)),
  }
  return Object.entries(texts).flatMap(([title, text]) =>
    text ? { kind: 'code' as const, title, text, isUnfolded: true } : [],
  )
}

function errorOf({ error, failures }: HistoryEntry): string | undefined {
  return error ?? failures?.at(-1)?.error
}

function textOf(value: unknown): string | undefined {
  return value === undefined ? undefined : valueText(value, valueLengthMax)
}
