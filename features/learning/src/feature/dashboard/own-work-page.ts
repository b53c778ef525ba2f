// The page for the owner of a site. A site hears neither the metrics nor anything of the other sites.

import type { Cell, ViewBlock, ViewFact, ViewPage } from '@myelin/feature'
import { type OwnWork, stateOf, type TrainingRecord } from '../learn/training-record.ts'
import { stateBadge, titleOf } from './training-page.ts'

export function ownWorkPage(record: TrainingRecord, site: OwnWork): ViewPage {
  const { done, confirmed, tasks } = site
  const facts: ViewFact[] = [
    ['State', stateBadge(record)],
    stateOf(record) === 'training'
      ? ['Now', nowOf(site)]
      : ['Last heard', { atMs: record.updatedMs }],
    ['Started', { atMs: record.startedMs }],
    ['Tasks done', done],
    ...(confirmed > 0 ? [['Updates with a receipt', confirmed] as const] : []),
  ]
  const rows = tasks.map(({ id, verdict, tookMs }, at) => ({
    key: String(done - at),
    cells: [id, { durationMs: tookMs }, verdict],
  }))
  const columns = ['Task', 'Time', 'Update']
  const table: ViewBlock = { id: 'tasks', kind: 'table', title: 'Last tasks', columns, rows }
  return {
    title: titleOf(record),
    summary:
      'This is the work of one site. The metrics and the other sites are at the coordinator.',
    blocks: [{ id: 'facts', kind: 'facts', facts }, ...(rows.length > 0 ? [table] : [])],
  }
}

function nowOf({ isConnected, isBusy, sinceMs }: OwnWork): Cell {
  const doing = isBusy ? 'working' : 'waiting for a task'
  const badge = isConnected ? doing : 'not connected to the coordinator'
  const tone = isBusy ? 'active' : 'quiet'
  return [{ badge, tone: isConnected ? tone : 'bad' }, ' for ', { sinceMs }]
}
