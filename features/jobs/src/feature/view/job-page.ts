// The page of one job. It leads with what has happened and who has decided it.

import type {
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
import { type Input, type OutputEnd, valueLengthMax } from './job-watch.ts'
import type { Location } from './locations.ts'
import { answerSentence, decisionBlock, decisionsOf, waitOutcomes } from './outcomes.ts'
import {
  capitalized,
  clipped,
  deleting,
  errorWords,
  jobAction,
  jobAddress,
  jobTitle,
  pauseAction,
  retrying,
  shortId,
  stateBadge,
  waitPhrases,
  waitsForCode,
} from './phrases.ts'
import type { Reading } from './readings.ts'
import type { StoreWatch } from './store-watch.ts'
import { timelineBlock } from './timeline.ts'

/** So many open children are read, to find one that does not run. */
const childrenMax = 20
const questionsBytesMax = 80_000
const waitsMax = 20
const shortHistoryMax = 12

export async function jobPage(
  store: StoreWatch,
  job: JobStatus,
  request: ViewRequest,
): Promise<ViewPage> {
  const { location } = store
  const { nameOf } = request
  const watch = await store.job(job)
  const [input, journal, output, result] = await Promise.all([
    watch.input({ isWhole: request.query.input === 'whole' }),
    watch.journal(job),
    watch.output(job),
    job.state === 'done' ? watch.result() : undefined,
  ])
  const { history = [] } = journal.value ?? {}
  const cards = waitCards(location, job, journal, { waitsMax, bytesMax: questionsBytesMax, nameOf })
  const decisions = decisionsOf(history)
  const failure = waitsForCode(job) ? undefined : (job.stack ?? job.error)
  const timeline: ViewBlock | false =
    journal.value === undefined
      ? {
          kind: 'timeline',
          id: 'timeline',
          title: 'Timeline',
          spans: [],
          empty: journal.says ?? '',
        }
      : history.length > 0 &&
        (await timelineBlock({ ...request, store, job, journal: journal.value }))
  const details: ViewBlock[] = [
    inputBlock(location, job, input),
    {
      kind: 'facts',
      id: 'facts',
      title: 'Details',
      isHalf: true,
      facts: factsOf(location, job, request),
    },
  ]
  const blocks: (ViewBlock | false | undefined)[] = [
    cards.length > 0 && { kind: 'cards', id: 'waits', title: 'It waits for an answer', cards },
    decisions.length > 0 && decisionBlock(decisions, nameOf),
    failure !== undefined && {
      kind: 'code',
      id: 'error',
      title: job.state === 'dead' ? 'Error' : 'Last error',
      text: clipped(failure, valueLengthMax),
    },
    result && {
      ...valueBlock('Result', result),
      ...((result.value?.length ?? 0) > valueLengthMax && {
        note: `This is its start. For all of it, run: myelin job watch ${job.id}`,
      }),
    },
    job.parts > 0 && outputBlock(job, output),
    // A long timeline would push the input out of sight.
    ...(history.length > shortHistoryMax ? [...details, timeline] : [timeline, ...details]),
  ]
  const query = { at: location.name }
  const answered =
    decisions[0]?.from === undefined ? [] : [' ', answerSentence(decisions[0], nameOf)]
  return {
    title: [`${jobTitle(job)} `, stateBadge(job)],
    parents: [
      { label: 'Jobs', to: { query } },
      { label: job.queue, to: { query: { ...query, queue: job.queue } } },
      ...(job.parent
        ? [{ label: `Parent ${shortId(job.parent)}`, to: jobAddress(location, job.parent) }]
        : []),
    ],
    summary: [...(await summaryOf(location, job, history)), ...answered],
    actions: actionsOf(location, job),
    blocks: blocks.filter((block) => typeof block === 'object'),
    outcomes: waitOutcomes(job, history, nameOf),
  }
}

/** For an id that the store does not have, or does not show to this agent. */
export function absentJobPage({ name }: Location, id: string): ViewPage {
  return {
    title: `Job ${shortId(id)}`,
    parents: [{ label: 'Jobs', to: { query: { at: name } } }],
    summary: `There is no such job at ${name}. It may have been deleted, or have expired.`,
    blocks: [],
  }
}

function valueBlock(
  title: string,
  { value = '', says = 'There is none.' }: Reading<string>,
): ViewBlock {
  return { kind: 'code', id: title, title, text: value, empty: says }
}

function inputBlock(
  location: Location,
  job: JobStatus,
  input: Reading<Input | 'large'>,
): ViewBlock {
  if (input.value !== 'large')
    return { ...valueBlock('Input', { ...input, value: input.value?.text ?? '' }), isHalf: true }
  const empty = {
    text: 'It is large. Load it.',
    to: jobAddress(location, job.id, { input: 'whole' }),
  }
  return { ...valueBlock('Input', {}), isHalf: true, empty }
}

function outputBlock(job: JobStatus, { value, says }: Reading<OutputEnd>): ViewBlock {
  return {
    kind: 'text',
    id: 'output',
    title: 'Output',
    text: value?.text ?? '',
    isLog: true,
    empty: says ?? 'It is empty.',
    note:
      value?.isWhole === false
        ? `This is its end. For all of it, run: myelin job watch ${job.id}`
        : undefined,
  }
}

function actionsOf(location: Location, job: JobStatus): readonly ViewAction[] {
  const next = { query: { at: location.name, queue: job.queue } }
  const remove = { ...jobAction(location, job, deleting), next }
  if (job.state === 'done') return [remove]
  if (isEnd(job.state)) return [jobAction(location, job, retrying), remove]
  const cancelling = {
    name: 'cancel',
    label: 'Cancel',
    confirm: 'Cancel this job',
    kind: 'destructive',
  } as const
  return [jobAction(location, job, cancelling), pauseAction(location, job, ' the queue')]
}

/** How it has ended, or why it waits, down to the child that does not run. */
async function summaryOf(
  location: Location,
  job: JobStatus,
  history: readonly HistoryEntry[],
): Promise<readonly Phrase[]> {
  const { state, createdMs, endedMs = createdMs, error = '' } = job
  if (state === 'dead') return [{ text: `It has failed: ${errorWords(error)}`, tone: 'bad' }]
  if (isEnd(state))
    return [
      `It was ${state} `,
      { atMs: endedMs },
      ', ',
      { durationMs: endedMs - createdMs },
      ' after it was submitted.',
    ]
  const [first, ...rest] = await whyOf(location, job)
  const phrases = [capitalized(first), ...rest, '.']
  const reading = history
    .filter(({ state, child }) => state === 'open' && child !== undefined)
    .slice(0, childrenMax)
    .map(async ({ name, child = '' }) => {
      const job = await location.find(child)
      return job === undefined || isEnd(job.state) ? [] : { name, child: job }
    })
  const children = (await Promise.all(reading)).flat()
  const { name, child } = children.find((one) => one.child.state !== 'running') ?? children[0] ?? {}
  if (name === undefined || child === undefined) return phrases
  const [why, ...more] = await whyOf(location, child)
  const link = { text: name, to: jobAddress(location, child.id) }
  return [...phrases, ' Its child ', link, ` is ${stateBadge(child).badge}: ${why}`, ...more, '.']
}

async function whyOf(location: Location, job: JobStatus): Promise<readonly [string, ...Phrase[]]> {
  const why = waitPhrases(job)
  if (job.state !== 'waiting' || job.isPaused || job.workers === 0) return why
  const {
    workers = [],
    waiting = 1,
    running = 0,
    rateLimit,
  } = (await location.queues()).find(({ queue }) => queue === job.queue) ?? {}
  const slots = workers.reduce((sum, one) => sum + (one.isDraining ? 0 : one.concurrency), 0)
  const limit = rateLimit ? `, and the queue has ${rateText(rateLimit)}` : ''
  return [
    ...why,
    ` among ${waiting.toLocaleString('en')}; the workers run ${running} and take ${slots} at once${limit}`,
  ]
}

function factsOf(location: Location, job: JobStatus, { nameOf }: ViewRequest): readonly ViewFact[] {
  const time = (dateMs: number | undefined): Phrase | undefined =>
    dateMs === undefined ? undefined : { dateMs }
  const code = (text: string | undefined): Phrase | undefined =>
    text && { text, isCode: true, copy: true }
  const facts = {
    Id: code(job.id),
    Key: code(job.idempotencyKey),
    Labels: namesText({ labels: job.labels }),
    Version: job.version,
    'Kept at': location.name,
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
    Trace: code(job.trace),
  } satisfies Record<string, Phrase | undefined>
  return Object.entries(facts).flatMap(([label, fact]) => (fact ? [[label, fact] as const] : []))
}
