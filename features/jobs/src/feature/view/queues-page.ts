// The first page of the jobs: the queues of a store with their backlog and rate, and a list of its jobs.

import type {
  Cell,
  Phrase,
  ViewAction,
  ViewBlock,
  ViewLink,
  ViewPage,
  ViewRequest,
  ViewRow,
} from '@myelin/feature'
import { pageOfList } from '@myelin/feature'
import { type JobState, type JobStatus, jobStates } from '../../backend.ts'
import { hasCode } from '../../errors.ts'
import { hasNames } from '../../job-names.ts'
import { jobIdPattern } from '../../job-rules.ts'
import { rateText, remarkOn } from '../job-tables.ts'
import { jobAddress, jobLink, namesCell, pauseAction, reasonOf, stateBadge } from './phrases.ts'
import type { Place, ShownQueue } from './places.ts'
import type { Sample } from './queue-history.ts'
import { beingRead } from './readings.ts'
import type { StoreWatch } from './store-watch.ts'

const queuesMax = 25
const choicesMax = 100
const jobsMax = 50
const searching =
  'Searching. In a broker, the first search reads all jobs, which may take a minute.'
const workersMax = 3
const shownStates = ['waiting', 'delayed', 'running', 'dead', 'done'] as const

interface Listed {
  readonly jobs: readonly JobStatus[]
  /** Why there are none. */
  readonly says?: string | undefined
}

interface Look extends ViewRequest {
  readonly places: readonly Place[]
  readonly nowMs: number
}

export async function queuesPage(store: StoreWatch, look: Look): Promise<ViewPage> {
  const { place, history } = store
  const { query, nowMs } = look
  const all = await place.queues()
  const chosen = all.filter(({ queue }) => queue === (query.queue || queue))
  // An order by their counts would move the rows all the time.
  const rank = (one: ShownQueue): number =>
    (['running', 'dead', 'delayed', 'waiting'] as const)
      .map((state) => Boolean(one[state]))
      .concat(true)
      .indexOf(true)
  const ordered = chosen.length > queuesMax ? chosen.toSorted((a, b) => rank(a) - rank(b)) : chosen
  const { items, links } = pageOfList(ordered, { query, key: 'queues', size: queuesMax })
  const shown = new Set(items.map(({ queue }) => queue))
  const [list] = await Promise.all([
    listBlock(store, all, look),
    history.sample(place, { queues: all, shown, nowMs }),
  ])
  const total = (state: JobState): number => chosen.reduce((sum, one) => sum + (one[state] ?? 0), 0)
  const rates = history.samples.at(-1)?.queues
  const queues: ViewBlock = {
    kind: 'table',
    id: 'queues',
    title: 'Queues',
    ...links,
    columns: ['Queue', 'Waiting', 'Delayed', 'Running', 'Dead', 'Done', 'Done a second', 'Workers'],
    rows: items.map((one) => queueRow(place, one, { ...look, rate: rates?.get(one.queue)?.rate })),
    empty: query.queue
      ? `There is no queue "${query.queue}".`
      : 'There is no queue yet. Submit a job with "myelin job submit".',
  }
  const counts = (['waiting', 'delayed', 'running', 'dead'] as const).flatMap((state, at) => [
    at > 0 ? ', ' : '',
    total(state),
    ` ${state}`,
  ])
  const stores = look.places
    .filter(({ name }) => name !== place.name)
    .flatMap(({ name }): Phrase[] => [' Also: ', { text: name, to: { query: { at: name } } }, '.'])
  return {
    title: query.queue ? `Jobs of ${query.queue}` : 'Jobs',
    ...(query.queue && { parents: [{ label: 'Jobs', to: { query: { at: query.at } } }] }),
    summary: [...counts, ` at ${place.name}.`, ...stores],
    actions: query.queue && total('dead') > 0 ? deadActions(place, query.queue) : [],
    blocks: query.id
      ? [list, queues]
      : query.state
        ? [queues, list]
        : [queues, ...charts(history.samples, chosen), list],
  }
}

function queueRow(
  place: Place,
  one: ShownQueue,
  { nameOf, rate }: Look & { readonly rate: number | undefined },
): ViewRow {
  const { queue, waiting, workers, isPaused, rateLimit, oldestAgeMs = 0 } = one
  const slots = workers.reduce((sum, { concurrency }) => sum + concurrency, 0)
  const names = [...new Set(workers.map((worker) => nameOf(worker.agent) + remarkOn(worker)))]
  const named =
    names.slice(0, workersMax).join(', ') +
    (names.length > workersMax ? ` and ${names.length - workersMax} more` : '')
  const served: Cell =
    workers.length === 0
      ? { text: 'no worker', tone: waiting > 0 ? 'bad' : 'quiet' }
      : named.endsWith(')')
        ? `${named}; ${slots} at once`
        : `${named} (${slots} at once)`
  const minutes = Math.floor(oldestAgeMs / 60_000)
  const notes: Phrase[] = [
    ...(minutes > 0
      ? ['The oldest waiting job was submitted ', { durationMs: minutes * 60_000 }, ' ago. ']
      : []),
    ...(rateLimit ? [`It has ${rateText(rateLimit)}.`] : []),
  ]
  const countOf = (state: JobState): Cell => {
    const count = one[state]
    return count ? { count, to: { query: { at: place.name, queue, state } } } : (count ?? '')
  }
  const link = { text: queue, to: { query: { at: place.name, queue } } }
  return {
    key: queue,
    cells: [
      isPaused ? [link, ' ', { badge: 'paused', tone: 'warning' }] : link,
      ...shownStates.map(countOf),
      rate ?? '',
      served,
    ],
    note: notes.length > 0 ? notes : undefined,
    actions: [pauseAction(place, one)],
  }
}

function deadActions({ name: at }: Place, queue: string): readonly ViewAction[] {
  const common = { given: { at, queue }, about: queue }
  return [
    { ...common, name: 'retry-dead', label: 'Retry all dead jobs', confirm: 'Run them all again' },
    {
      ...common,
      name: 'delete-dead',
      label: 'Delete all dead jobs',
      confirm: 'Delete them for good',
    },
  ]
}

/** There are none while nothing waits and nothing gets done. */
function charts(samples: readonly Sample[], queues: readonly ShownQueue[]): readonly ViewBlock[] {
  const sums = (key: 'waiting' | 'rate'): number[] =>
    samples.map((sample) =>
      queues.reduce((sum, { queue }) => sum + (sample.queues.get(queue)?.[key] ?? 0), 0),
    )
  const [waiting, rate] = [sums('waiting'), sums('rate')]
  if (![...waiting, ...rate].some(Boolean)) return []
  const x = samples.length < 2 ? [] : samples.map(({ atMs }) => Math.round(atMs))
  const common = {
    kind: 'chart',
    axis: 'time',
    x,
    isHalf: true,
    empty: 'The line begins in a moment.',
  } as const
  return [
    { ...common, id: 'backlog', title: 'Backlog', series: [{ name: 'waiting jobs', y: waiting }] },
    { ...common, id: 'rate', title: 'Rate', series: [{ name: 'done a second', y: rate }] },
  ]
}

async function listBlock(
  store: StoreWatch,
  queues: readonly ShownQueue[],
  { query, nameOf }: ViewRequest,
): Promise<ViewBlock> {
  const { place } = store
  const { before, ...filter } = query
  const { jobs, says = 'No job fits.' } = await (query.id
    ? searched(store, query)
    : listed(store, query))
  const hasKeys = jobs.some(hasNames)
  const pages: ViewLink[] = [
    ...(before ? [{ label: 'Newest', to: { query: filter } }] : []),
    ...(jobs.length > jobsMax
      ? [{ label: 'Older', to: { query: { ...filter, before: jobs[jobsMax - 1]?.id } } }]
      : []),
  ]
  return {
    kind: 'table',
    id: 'jobs',
    title: query.id ? 'Search' : 'Newest jobs',
    filters: [
      { key: 'id', label: 'Key, label or id' },
      {
        key: 'queue',
        label: 'Queue',
        ...(queues.length <= choicesMax && { choices: queues.map(({ queue }) => queue) }),
      },
      { key: 'state', label: 'State', choices: jobStates },
    ],
    columns: [
      'Job',
      ...(hasKeys ? ['Key and labels'] : []),
      'Queue',
      'State',
      'Why',
      'Worker',
      'Submitted',
    ],
    rows: jobs.slice(0, jobsMax).map((job) => ({
      key: job.id,
      cells: [
        jobLink(place, job.id),
        ...(hasKeys ? [namesCell(job, jobAddress(place, job.id))] : []),
        job.queue,
        stateBadge(job),
        reasonOf(job),
        job.worker ? nameOf(job.worker) : '',
        { atMs: job.createdMs },
      ],
    })),
    empty: says,
    pages,
  }
}

async function searched(store: StoreWatch, query: ViewRequest['query']): Promise<Listed> {
  const key = JSON.stringify([query.id, query.queue, query.state, query.before])
  const { value, says } = await store.searches.of(key, () => listed(store, query))
  return value ?? { jobs: [], says: says === beingRead.says ? searching : says }
}

async function listed(
  { place }: StoreWatch,
  { queue, state, before, id }: ViewRequest['query'],
): Promise<Listed> {
  try {
    if (id && jobIdPattern.test(id)) return { jobs: [await place.status(id)] }
    const filter = {
      search: id?.trim() || undefined,
      queue: queue || undefined,
      state: (state || undefined) as JobState | undefined,
    }
    return {
      jobs: await place.list({ ...filter, before: before || undefined, limit: jobsMax + 1 }),
    }
  } catch (error) {
    if (hasCode(error, 'JOB_UNKNOWN') || hasCode(error, 'JOB_INPUT') || hasCode(error, 'JOB_FULL'))
      return { jobs: [], says: error.message }
    throw error
  }
}
