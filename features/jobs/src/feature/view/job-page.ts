// The page of one job.

import type {
  Cell,
  Phrase,
  ViewAction,
  ViewBlock,
  ViewFact,
  ViewPage,
  ViewRequest,
} from '@myelin/feature'
import { isEnd, type JobStatus } from '../../backend.ts'
import { namesText } from '../../job-names.ts'
import type { HistoryEntry } from '../../steps/history.ts'
import { attemptText } from '../commands/job-output.ts'
import { rateText } from '../job-tables.ts'
import { waitCards } from './job-needs.ts'
import { type JobWatch, type Journal, valueLengthMax } from './job-watch.ts'
import {
  clipped,
  deleting,
  jobAction,
  jobAddress,
  jobLink,
  jobTitle,
  pauseAction,
  reasonLengthMax,
  reasonOf,
  retrying,
  shortId,
  stateBadge,
  waitsForCode,
  waitText,
} from './phrases.ts'
import type { Place } from './places.ts'
import type { Reading } from './readings.ts'
import type { StoreWatch } from './store-watch.ts'
import { shownEntries, type TimelineTerms, timelineBlock } from './timeline.ts'

interface Child {
  readonly entry: HistoryEntry
  /** Undefined if it has expired, or was deleted. */
  readonly job: JobStatus | undefined
}

const childrenMax = 20
const questionsBytesMax = 80_000
const waitsMax = 20
const shortHistoryMax = 12

export async function jobPage(
  store: StoreWatch,
  job: JobStatus,
  request: ViewRequest,
): Promise<ViewPage> {
  const { place } = store
  const watch = await store.job(job)
  const [input, journal, output, result] = await Promise.all([
    watch.input({ isWhole: request.query.input === 'whole' }),
    watch.journal(job),
    watch.output(job),
    job.state === 'done' ? watch.result() : undefined,
  ])
  const { history = [] } = journal.value ?? {}
  const [children, { results, whole }] = await Promise.all([
    childrenOf(place, history, request),
    resultsOf(watch, journal.value, request),
  ])
  const cards = waitCards(place, job, journal, { waitsMax, bytesMax: questionsBytesMax })
  const failure = waitsForCode(job) ? undefined : (job.stack ?? job.error)
  const asking =
    cards.length > 0 &&
    ({ kind: 'cards', id: 'waits', title: 'It waits for an answer', cards } as const)
  const steps: (ViewBlock | false)[] = [
    journal.value === undefined
      ? {
          kind: 'timeline',
          id: 'timeline',
          title: 'Timeline',
          spans: [],
          empty: journal.says ?? '',
        }
      : history.length > 0 && timelineBlock(history, { ...request, place, job, results }),
    children.length > 0 && childBlock(place, children, history),
  ]
  const values: (ViewBlock | false | undefined)[] = [
    job.parts > 0 && {
      kind: 'text',
      id: 'output',
      title: 'Output',
      text: output.value?.text ?? '',
      isLog: true,
      empty: output.says ?? 'It is empty.',
      note:
        output.value?.isWhole === false
          ? `This is its end. For all of it, run: myelin job watch ${job.id}`
          : undefined,
    },
    failure !== undefined && {
      kind: 'text',
      id: 'error',
      title: job.state === 'dead' ? 'Error' : 'Last error',
      text: clipped(failure, valueLengthMax),
    },
    input.value === 'large'
      ? {
          ...textBlock('Input', {}),
          empty: {
            text: 'It is large. Load it.',
            to: jobAddress(place, job.id, { input: 'whole' }),
          },
        }
      : textBlock('Input', { ...input, value: input.value?.text ?? '' }),
    result && textBlock('Result', result),
    {
      kind: 'facts',
      id: 'facts',
      title: 'Details',
      isHalf: true,
      facts: factsOf(place, job, request),
    },
  ]
  // A long timeline would push the values out of sight.
  const blocks = [
    asking,
    whole,
    ...(history.length > shortHistoryMax ? [...values, ...steps] : [...steps, ...values]),
  ]
  const query = { at: place.name }
  return {
    title: [`${jobTitle(job)} `, stateBadge(job)],
    parents: [
      { label: 'Jobs', to: { query } },
      { label: job.queue, to: { query: { ...query, queue: job.queue } } },
      ...(job.parent
        ? [{ label: `Parent ${shortId(job.parent)}`, to: jobAddress(place, job.parent) }]
        : []),
    ],
    summary: await summaryOf(place, job, children),
    actions: actionsOf(place, job),
    blocks: blocks.filter((block) => typeof block === 'object'),
  }
}

function textBlock(
  title: string,
  { value = '', says = 'There is none.' }: Reading<string>,
): ViewBlock {
  return { kind: 'text', id: title, title, text: value, empty: says, isHalf: true }
}

/** Those of the timeline's page, and as a block the one that the address names. */
async function resultsOf(
  watch: JobWatch,
  journal: Journal | undefined,
  { query, path: [, , part, step = ''] }: ViewRequest,
): Promise<Pick<TimelineTerms, 'results'> & { readonly whole: ViewBlock | undefined }> {
  const { history = [], resultAt = new Map<string, number>() } = journal ?? {}
  const shown = shownEntries(history, query).shown.flatMap(({ name }) => {
    const at = resultAt.get(name)
    return at === undefined ? [] : { name, at }
  })
  const chosen = part === 'result' ? resultAt.get(step) : undefined
  const [{ value: starts }, text] = await Promise.all([
    watch.stepResults(shown.map(({ at }) => at)),
    chosen === undefined ? undefined : watch.stepResult(chosen),
  ])
  return {
    results: new Map(shown.map(({ name, at }) => [name, starts?.has(at) ? starts.get(at) : null])),
    whole: text && { ...textBlock(`Result of "${step}"`, text), id: 'step-result', isHalf: false },
  }
}

function actionsOf(place: Place, job: JobStatus): readonly ViewAction[] {
  if (job.state === 'done') return [jobAction(place, job, deleting)]
  if (isEnd(job.state)) return [jobAction(place, job, retrying), jobAction(place, job, deleting)]
  return [
    jobAction(place, job, { name: 'cancel', label: 'Cancel', confirm: 'Cancel this job' }),
    pauseAction(place, job, ' the queue'),
  ]
}

/** Why it waits, down to the child that does not run. */
async function summaryOf(place: Place, job: JobStatus, children: readonly Child[]): Promise<Cell> {
  const { state, createdMs, endedMs = createdMs } = job
  if (state === 'dead') return { text: `It has failed: ${reasonOf(job)}`, tone: 'bad' }
  if (isEnd(state))
    return [
      `It was ${state} `,
      { atMs: endedMs },
      ', ',
      { durationMs: endedMs - createdMs },
      ' after it was submitted.',
    ]
  const phrases: Phrase[] = [
    await whyOf(place, job).then((why) => `${why.charAt(0).toUpperCase()}${why.slice(1)}.`),
  ]
  const open = children.filter((child) => child.job !== undefined && !isEnd(child.job.state))
  const { entry, job: child } = open.find((one) => one.job?.state !== 'running') ?? open[0] ?? {}
  if (entry === undefined || child === undefined) return phrases
  return [
    ...phrases,
    ' Its child ',
    { text: entry.name, to: jobAddress(place, child.id) },
    ` is ${child.state}: ${await whyOf(place, child)}.`,
  ]
}

async function whyOf(place: Place, job: JobStatus): Promise<string> {
  const why = clipped(waitText(job), 2 * reasonLengthMax)
  if (job.state !== 'waiting' || job.isPaused || job.workers === 0) return why
  const {
    workers = [],
    waiting = 1,
    running = 0,
    rateLimit,
  } = (await place.queues()).find(({ queue }) => queue === job.queue) ?? {}
  const slots = workers.reduce((sum, one) => sum + (one.isDraining ? 0 : one.concurrency), 0)
  const limit = rateLimit ? `, and the queue has ${rateText(rateLimit)}` : ''
  return `${why} among ${waiting.toLocaleString('en')}; the workers run ${running} and take ${slots} at once${limit}`
}

/** Those that are open or have failed come before those of the timeline's page. */
async function childrenOf(
  place: Place,
  history: readonly HistoryEntry[],
  { query }: ViewRequest,
): Promise<readonly Child[]> {
  const urgent = ['open', 'failed'].flatMap((state) => history.filter((one) => one.state === state))
  const entries = [...new Set([...urgent, ...shownEntries(history, query).shown])].filter(
    ({ child }) => child !== undefined,
  )
  const reading = entries.slice(0, childrenMax).map(async (entry) => ({
    entry,
    job: await place.find(entry.child ?? ''),
  }))
  return await Promise.all(reading)
}

function childBlock(
  place: Place,
  children: readonly Child[],
  history: readonly HistoryEntry[],
): ViewBlock {
  const count = history.filter(({ kind }) => kind === 'child').length
  return {
    kind: 'table',
    id: 'children',
    title:
      children.length < count
        ? `Children: ${children.length} of ${count.toLocaleString('en')}`
        : 'Children',
    columns: ['Name', 'Job', 'Queue', 'State', 'Why'],
    rows: children.map(({ entry: { name, state }, job }) => ({
      key: name,
      cells: job
        ? [name, jobLink(place, job.id), job.queue, stateBadge(job), reasonOf(job)]
        : [name, '', '', state, 'the job is no longer stored'],
    })),
  }
}

function factsOf(place: Place, job: JobStatus, { nameOf }: ViewRequest): readonly ViewFact[] {
  const time = (atMs: number | undefined): Phrase | undefined =>
    atMs === undefined ? undefined : { atMs }
  const facts = {
    Id: { text: job.id, isCode: true },
    Key: job.idempotencyKey,
    Labels: namesText({ labels: job.labels }),
    Version: job.version,
    'Kept at': place.name,
    Submitter: nameOf(job.submitter),
    Worker: job.worker && nameOf(job.worker),
    Attempt: attemptText(job, ' of '),
    Failures: job.failures,
    'Lost workers': job.losses,
    Priority: job.priority,
    Schedule: job.schedule && `${job.schedule.cron} (${job.schedule.timeZone})`,
    Submitted: time(job.createdMs),
    'Last start': time(job.startedMs),
    Due: time(job.dueMs),
    Ended: time(job.endedMs),
    Expires: time(job.expiresMs),
    Trace: job.trace,
  } satisfies Record<string, Phrase | undefined>
  return Object.entries(facts).flatMap(([label, fact]) => (fact ? [[label, fact] as const] : []))
}
