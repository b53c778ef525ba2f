// The list of jobs: its filters, its rows, and the actions on several jobs at once. Pure.

import type {
  Phrase,
  ViewAction,
  ViewBlock,
  ViewFilter,
  ViewRequest,
  ViewRow,
} from '@myelin/feature'
import { isEnd, type JobStatus, jobStates } from '../../backend.ts'
import { hasNames } from '../../job-names.ts'
import { askingState, hidesChildrenByDefault, type Listed, periodsMs } from './list-reader.ts'
import type { Location, ShownQueue } from './locations.ts'
import {
  askingWord,
  capitalized,
  jobAddress,
  jobCount,
  jobItem,
  jobLink,
  namesCell,
  reasonOf,
  stateBadge,
} from './phrases.ts'

type Query = ViewRequest['query']

const choicesMax = 100
const periodLabels = {
  '': 'Any time',
  '15m': 'Last 15 minutes',
  '1h': 'Last hour',
  '24h': 'Last 24 hours',
  '7d': 'Last 7 days',
}
const bulkActions = [
  { name: 'retry-jobs', label: 'Retry {}', confirm: 'Run {} again' },
  { name: 'cancel-jobs', label: 'Cancel {}', confirm: 'Cancel {} now', kind: 'destructive' },
  { name: 'delete-jobs', label: 'Delete {}', confirm: 'Delete {} for good', kind: 'destructive' },
] as const

export function listFilters(queues: readonly ShownQueue[], query: Query): readonly ViewFilter[] {
  const states = jobStates.map((state) => [state, capitalized(state)])
  const [usual, other] = hidesChildrenByDefault(query) ? ['Hidden', 'shown'] : ['Shown', 'hidden']
  return [
    { key: 'id', label: 'Title, key, label or id' },
    {
      key: 'queue',
      label: 'Queue',
      ...(queues.length <= choicesMax && { choices: queues.map(({ queue }) => queue) }),
    },
    {
      key: 'state',
      label: 'State',
      choices: [askingState, ...jobStates],
      labels: { [askingState]: capitalized(askingWord), ...Object.fromEntries(states) },
    },
    { key: 'within', label: 'Submitted', choices: [...periodsMs.keys()], labels: periodLabels },
    {
      key: 'children',
      label: 'Children',
      choices: [other],
      labels: { '': usual, shown: 'Shown', hidden: 'Hidden' },
    },
  ]
}

export function listBlock(
  location: Location,
  listed: Listed,
  { query, nameOf }: ViewRequest,
): ViewBlock {
  const { jobs, next, match, says = 'No job fits.' } = listed
  const { before, ...rest } = query
  const filter = { ...rest, match }
  const hasKeys = jobs.some(hasNames)
  const rowOf = (job: JobStatus): ViewRow => ({
    key: job.id,
    cells: [
      jobLink(location, job.id),
      ...(hasKeys ? [namesCell(job, jobAddress(location, job.id))] : []),
      job.queue,
      stateBadge(job),
      reasonOf(job),
      job.worker ? nameOf(job.worker) : '',
      { atMs: job.createdMs },
    ],
    bulk: Object.fromEntries(bulkNamesOf(job).map((name) => [name, jobItem(job)])),
  })
  const common = { about: 'the selection', given: { at: location.name } }
  return {
    kind: 'table',
    id: 'jobs',
    title: query.id ? 'Search' : 'Newest jobs',
    columns: [
      'Job',
      ...(hasKeys ? ['Key and labels'] : []),
      'Queue',
      'State',
      'Why',
      'Worker',
      'Submitted',
    ],
    rows: jobs.map(rowOf),
    bulk: { noun: 'job', actions: bulkActions.map((action) => ({ ...action, ...common })) },
    empty: next === undefined ? says : 'This page has only children.',
    note: noteOn(listed, rest),
    pages: [
      ...(before ? [{ label: 'Newest', to: { query: filter } }] : []),
      ...(next ? [{ label: 'Older', to: { query: { ...filter, before: next } } }] : []),
    ],
  }
}

function bulkNamesOf({ state }: JobStatus): readonly string[] {
  if (!isEnd(state)) return ['cancel-jobs']
  return state === 'done' ? ['delete-jobs'] : ['retry-jobs', 'delete-jobs']
}

function noteOn({ jobs, match, hasHiddenChildren }: Listed, query: Query): Phrase[] | undefined {
  const link = (text: string, more: Query): Phrase => ({
    text,
    to: { query: { ...query, ...more } },
  })
  if (hasHiddenChildren) return ['Children are hidden. ', link('Show them', { children: 'shown' })]
  if (match === undefined || jobs.length === 0) return undefined
  if (match === 'parts') return ['These match parts of words.']
  return ['These match whole words. ', link('Match parts of words too', { match: 'parts' })]
}

/** They act on the dead jobs that are listed. Only the list of all dead jobs of a queue includes its other pages. */
export function deadActions(
  { name: at }: Location,
  { jobs, next, match }: Listed,
  { query, deadCount }: { readonly query: Query; readonly deadCount: number },
): readonly ViewAction[] {
  const { queue, state, id, within, children, before } = query
  const dead = jobs.filter((job) => job.state === 'dead')
  if (dead.length === 0 || !(queue || state || id)) return []
  const isWholeQueue = queue && state === 'dead' && !id && !within && children !== 'hidden'
  const { suffix, count, given } =
    isWholeQueue && (next || before)
      ? { suffix: 'dead', count: deadCount, given: { at, queue, count: String(deadCount) } }
      : { suffix: 'jobs', count: dead.length, given: { at, items: dead.map(jobItem).join(' ') } }
  const all = suffix === 'dead' ? 'all ' : ''
  // When its matches are gone, the search must not go on to parts of words, and list other jobs.
  const same = match && { next: { query: { ...query, match } } }
  const common = { given, about: queue || 'the list', ...same }
  return [
    {
      ...common,
      name: `retry-${suffix}`,
      label: `Retry ${all}${jobCount(count, 'dead ')}`,
      confirm: `Run ${jobCount(count)} again`,
    },
    {
      ...common,
      name: `delete-${suffix}`,
      kind: 'destructive',
      label: `Delete ${all}${jobCount(count, 'dead ')}`,
      confirm: `Delete ${jobCount(count)} for good`,
    },
  ]
}
