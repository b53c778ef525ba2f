// The view "Shares" of the dashboard: a list of all shares and forwards, and a page for each.

import {
  type DashboardView,
  pageOfList,
  type ViewPage,
  type ViewRequest,
  type ViewRow,
} from '@myelin/feature'
import type { SharesHost } from '../host.ts'
import type { OpenShares } from '../open-shares.ts'
import { isForward, type ShareEntry, shareEntries } from './share-entries.ts'
import { sharePage } from './share-page.ts'
import { addressOf, listed, ruleOf, stateOf, troubleOf, useOf, whatOf } from './share-phrases.ts'
import { type Candidate, candidatesFor, usersOf, type ViewHost } from './share-users.ts'

export function sharesView(open: OpenShares, sharesHost: SharesHost): DashboardView {
  const { shares, stored } = open
  return {
    isUsed: async () =>
      shares.running().length + shares.forwards.list().length + shares.stages.list().length > 0 ||
      (await stored.list()).length > 0,
    async page(request) {
      const { path, nameOf } = request
      const host = { ...sharesHost, nameOf }
      const entries = await shareEntries(open)
      if (path.length === 0) return shareList(host, entries, request)
      const entry = entries.find((one) => addressOf(one).path.join('/') === path.join('/'))
      return entry && sharePage(host, entry, request)
    },
  }
}

function shareList(host: ViewHost, entries: readonly ShareEntry[], request: ViewRequest): ViewPage {
  const { items, links } = pageOfList(entries, request)
  const candidates = candidatesFor(host, items)
  const running = entries.filter(
    ({ state, failure }) => state === 'running' && failure === undefined,
  ).length
  return {
    title: 'Shares',
    summary: entries.length === 0 ? undefined : `${running} of ${entries.length} running.`,
    blocks: [
      {
        id: 'shares',
        kind: 'table',
        columns: ['Share', 'State', 'What', 'Shared with', 'May use it now', 'Use'],
        rows: items.map((entry) => rowOf(host, entry, candidates)),
        ...links,
        empty: 'This agent shares nothing.',
      },
    ],
  }
}

function rowOf(host: ViewHost, entry: ShareEntry, candidates: readonly Candidate[]): ViewRow {
  const to = addressOf(entry)
  return {
    key: to.path.join('/'),
    cells: [
      { text: entry.title, to },
      [stateOf(entry), entry.isStored ? ' stored' : ' temporary'],
      whatOf(host, entry),
      ruleOf(host, entry),
      allowedOf(host, entry, candidates),
      useOf(entry),
    ],
    note: troubleOf(host, entry),
  }
}

function allowedOf(host: ViewHost, entry: ShareEntry, candidates: readonly Candidate[]): string {
  if (entry.state !== 'running') return 'nobody'
  if (isForward(entry)) return 'this machine'
  const users = usersOf(host, entry, candidates)
  const { yes = [], perhaps = [] } = Object.groupBy(users, ({ verdict }) => verdict)
  return listed([...yes.map(({ name }) => name), ...perhaps.map(({ name }) => `perhaps ${name}`)])
}
