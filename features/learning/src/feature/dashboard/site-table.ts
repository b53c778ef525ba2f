// The table of the sites of a training.

import type { Cell, Phrase, Tone, ViewBlock, ViewRow } from '@myelin/feature'
import { type PageTerms, pageOfList } from '@myelin/feature'
import type { Doing } from '../learn/activity.ts'
import type { Site } from './site-pace.ts'

const sitesPerPage = 25

const doings: Record<Doing, readonly [label: string, tone: Tone]> = {
  training: ['training', 'active'],
  measuring: ['measuring', 'active'],
  computing: ['computing', 'active'],
  summing: ['masking', 'active'],
  receiving: ['receiving', 'active'],
  sending: ['sending', 'active'],
  waiting: ['waiting', 'quiet'],
  absent: ['absent', 'bad'],
  'no result': ['no result', 'warning'],
  'left out': ['left out', 'bad'],
}

interface Shape extends PageTerms {
  readonly isLive: boolean
  readonly isTimed: boolean
  /** The main metric of the last round, if each site has its own figure. */
  readonly metric?: { readonly name: string; of(agent: string): string } | undefined
}

export function siteTable(sites: readonly Site[], shape: Shape): ViewBlock {
  const { isLive, isTimed, metric } = shape
  const { items, links } = pageOfList(sites, { ...shape, key: 'sites', size: sitesPerPage })
  return {
    id: 'sites',
    kind: 'table',
    title: 'Sites',
    ...links,
    columns: [
      'Site',
      ...(isLive ? ['Now'] : []),
      ...(isLive && isTimed ? ['For'] : []),
      ...(isTimed ? ['Work in the last rounds'] : []),
      'Rounds missed',
      ...(metric ? [metric.name] : []),
    ],
    rows: items.map((site) => rowOf(site, shape)),
    empty: isLive ? 'No site has begun to work yet.' : 'No site has worked on this training.',
    note: isTimed
      ? undefined
      : 'With a privacy budget, the times of sites are not recorded, because they depend on their data.',
  }
}

function rowOf(site: Site, { isLive, isTimed, metric }: Shape): ViewRow {
  const { agent, name, doing, activity, slow, isAwaited } = site
  const marks = [
    ...(slow ? [slow.ownMs === undefined ? 'overdue' : 'slow'] : []),
    ...(isAwaited ? ['the round waits for it'] : []),
  ]
  const times = (activity?.timesMs ?? []).flatMap((durationMs) => [', ', { durationMs }]).slice(1)
  const now = doing === undefined ? '' : nowOf(doing, activity?.task?.progress)
  return {
    key: agent,
    cells: [
      [name, ...marks.flatMap((badge): Phrase[] => [' ', { badge, tone: 'warning' }])],
      ...(isLive ? [now] : []),
      ...(isLive && isTimed ? [activity ? { sinceMs: activity.sinceMs } : ''] : []),
      ...(isTimed ? [times] : []),
      activity?.missed ?? '',
      ...(metric ? [metric.of(agent)] : []),
    ],
    note: activity?.fault?.reason,
  }
}

function nowOf(doing: Doing, progress: number | undefined): Cell {
  const [badge, tone] = doings[doing]
  const hasProgress = tone === 'active' && progress !== undefined
  return [{ badge, tone }, ...(hasProgress ? [' ', { progress }] : [])]
}
