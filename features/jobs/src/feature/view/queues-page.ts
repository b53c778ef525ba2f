// The first page of the jobs: the queues of a store with their backlog and rate, and a list of its jobs.

import type { Cell, Phrase, ViewBlock, ViewPage, ViewRequest, ViewRow } from '@myelin/feature'
import { pageOfList } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { JobState } from '../../backend.ts'
import { rateText, remarkOn } from '../job-tables.ts'
import { deadActions, listBlock, listFilters } from './job-list.ts'
import { readList } from './list-reader.ts'
import type { Location, ShownQueue } from './locations.ts'
import { pauseAction } from './phrases.ts'
import { type Sample, withGaps } from './queue-history.ts'
import type { StoreWatch } from './store-watch.ts'

const queuesMax = 25
const workersMax = 3
const shownStates = ['waiting', 'delayed', 'running', 'dead', 'done'] as const

interface Look extends ViewRequest {
  readonly locations: readonly Location[]
  readonly nowMs: number
  /** The other agents from which the workers of this one take jobs. */
  readonly keepers: readonly AgentId[]
}

export async function queuesPage(store: StoreWatch, look: Look): Promise<ViewPage> {
  const { location, history } = store
  const { query, nowMs } = look
  const all = await location.queues()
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
  const [listed] = await Promise.all([
    readList(store, query),
    history.sample(location, { queues: all, shown, nowMs }),
  ])
  const list = listBlock(location, listed, look)
  const total = (state: JobState): number => chosen.reduce((sum, one) => sum + (one[state] ?? 0), 0)
  const rates = history.samples.at(-1)?.queues
  const queues: ViewBlock = {
    kind: 'table',
    id: 'queues',
    title: 'Queues',
    ...links,
    columns: [
      'Queue',
      'Waiting',
      'Delayed',
      'Running',
      'Dead',
      'Done',
      'Done per second',
      'Workers',
    ],
    rows: items.map((one) =>
      queueRow(location, one, { ...look, rate: rates?.get(one.queue)?.rate }),
    ),
    empty: query.queue ? `There is no queue "${query.queue}".` : noQueueText(look),
  }
  const counts = (['waiting', 'delayed', 'running', 'dead'] as const).flatMap((state, at) => [
    at > 0 ? ', ' : '',
    total(state),
    ` ${state}`,
  ])
  const stores = look.locations
    .filter(({ name }) => name !== location.name)
    .flatMap(({ name }): Phrase[] => [' Also: ', { text: name, to: { query: { at: name } } }, '.'])
  return {
    title: query.queue ? `Jobs of ${query.queue}` : 'Jobs',
    ...(query.queue && { parents: [{ label: 'Jobs', to: { query: { at: query.at } } }] }),
    summary: [...counts, ` at ${location.name}.`, ...stores],
    actions: deadActions(location, listed, { query, deadCount: total('dead') }),
    filters: listFilters(all, query),
    blocks:
      query.id || query.state || query.within || query.before
        ? [list, queues]
        : [queues, ...charts(history.samples, chosen), list],
  }
}

function noQueueText({ keepers, nameOf }: Look): string {
  if (keepers.length === 0) return 'There is no queue yet. Submit a job with "myelin job submit".'
  const names = keepers.map((keeper) => nameOf(keeper)).join(' and ')
  return `The workers of this agent take their jobs from ${names}. To see those, open the dashboard there, or set jobs.at to that agent.`
}

function queueRow(
  location: Location,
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
      ? { text: 'No worker', tone: waiting > 0 ? 'bad' : 'quiet' }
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
    return count ? { count, to: { query: { at: location.name, queue, state } } } : (count ?? '')
  }
  const link = { text: queue, to: { query: { at: location.name, queue } } }
  return {
    key: queue,
    cells: [
      isPaused ? [link, ' ', { badge: 'paused', tone: 'warning' }] : link,
      ...shownStates.map(countOf),
      rate ?? '',
      served,
    ],
    note: notes.length > 0 ? notes : undefined,
    actions: [pauseAction(location, one)],
  }
}

/** There are none while nothing waits and nothing gets done. */
function charts(samples: readonly Sample[], queues: readonly ShownQueue[]): readonly ViewBlock[] {
  const points = withGaps(samples)
  const sums = (key: 'waiting' | 'rate'): (number | null)[] =>
    points.map(({ queues: sampled }) =>
      sampled ? queues.reduce((sum, { queue }) => sum + (sampled.get(queue)?.[key] ?? 0), 0) : null,
    )
  const [waiting, rate] = [sums('waiting'), sums('rate')]
  if (![...waiting, ...rate].some(Boolean)) return []
  const x = samples.length < 2 ? [] : points.map(({ atMs }) => Math.round(atMs))
  const common = {
    kind: 'chart',
    axis: 'time',
    x,
    isHalf: true,
    empty: 'The line begins in a moment.',
  } as const
  return [
    { ...common, id: 'backlog', title: 'Backlog', series: [{ name: 'Waiting jobs', y: waiting }] },
    { ...common, id: 'rate', title: 'Rate', series: [{ name: 'Done per second', y: rate }] },
  ]
}
