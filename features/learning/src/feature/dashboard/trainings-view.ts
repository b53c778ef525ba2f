// The view "Trainings" of the dashboard: a list, and a page for each training.

import { basename, dirname, join } from 'node:path'
import { describeError } from '@myelin/base'
import { type DashboardView, plainReason, type ViewPage, type ViewRow } from '@myelin/feature'
import { ownWorkPage } from './own-work-page.ts'
import type { ShownTraining, ShownTrainings } from './shown-trainings.ts'
import {
  failureOf,
  lastResult,
  roundsDone,
  stateBadge,
  titleOf,
  trainingPage,
} from './training-page.ts'

export function trainingsView(shown: ShownTrainings): DashboardView {
  return {
    isUsed: () => shown.list().length > 0,
    page: async ({ path, query }) => {
      const all = shown.list()
      if (path.length === 0 && all.length !== 1) return await listPage(all)
      const training = all.find(({ id }) => id === (path[0] ?? id))
      if (training === undefined || path.length > 1) return undefined
      const record = await training.read()
      const page = record.site
        ? ownWorkPage(record, record.site)
        : trainingPage(record, {
            home: training.isLasting ? training.folder : undefined,
            path,
            query,
          })
      return all.length === 1 ? page : { ...page, parents: [{ label: 'Trainings', to: {} }] }
    },
  }
}

async function listPage(all: readonly ShownTraining[]): Promise<ViewPage> {
  const empty = [
    'There is no training here. Show one with ',
    { text: 'myelin dashboard --home DIR', isCode: true } as const,
    '.',
  ]
  const columns = ['Folder', 'Training', 'State', 'Rounds', 'Result']
  const rows = await Promise.all(all.map(rowOf))
  return { title: 'Trainings', blocks: [{ id: 'trainings', kind: 'table', columns, rows, empty }] }
}

async function rowOf({ id, folder, read }: ShownTraining): Promise<ViewRow> {
  // Most of them have the same name.
  const name = { text: join(basename(dirname(folder)), basename(folder)), to: { path: [id] } }
  try {
    const record = await read()
    const rounds = record.site ? '' : `${roundsDone(record)} of ${record.rounds}`
    return {
      key: id,
      cells: [name, titleOf(record), stateBadge(record), rounds, lastResult(record) ?? ''],
      note: failureOf(record),
    }
  } catch (error) {
    const state = { badge: 'unreadable', tone: 'bad' } as const
    return {
      key: id,
      cells: [name, '', state, '', ''],
      note: plainReason(describeError(error), String),
    }
  }
}
