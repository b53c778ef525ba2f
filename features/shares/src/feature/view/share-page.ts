// The page of one share: what it is, and each machine that its rule means.

import {
  type Phrase,
  pageOfList,
  type ViewBlock,
  type ViewFact,
  type ViewPage,
  type ViewRequest,
  type ViewRow,
} from '@myelin/feature'
import { isForward, type ShareEntry } from './share-entries.ts'
import { ruleOf, stateOf, troubleOf, useOf, whatOf } from './share-phrases.ts'
import { candidatesFor, type ShareUser, usersOf, type ViewHost } from './share-users.ts'

const verdicts: Readonly<Record<ShareUser['verdict'], Phrase>> = {
  yes: { badge: 'yes', tone: 'good' },
  perhaps: { badge: 'perhaps', tone: 'warning' },
  no: { badge: 'no', tone: 'bad' },
}

export function sharePage(host: ViewHost, entry: ShareEntry, request: ViewRequest): ViewPage {
  const { title, description, isStored, connectionsMax } = entry
  const facts: ViewFact[] = [
    ['What', whatOf(host, entry)],
    ...(description ? [['Description', description] as const] : []),
    ['Lasts', isStored ? 'until you remove it' : 'until its command ends'],
    ['Use', useOf(entry)],
    ...(connectionsMax ? [['Connections of one peer', `at most ${connectionsMax}`] as const] : []),
    ['Shared with', ruleOf(host, entry)],
  ]
  const hasUsers = !isForward(entry) && entry.state !== 'damaged'
  return {
    title,
    parents: [{ label: 'Shares', to: {} }],
    summary: [stateOf(entry), ` ${troubleOf(host, entry) ?? ''}`],
    blocks: [
      { id: 'share', kind: 'facts', facts },
      ...(hasUsers ? [usersBlock(host, entry, request)] : []),
    ],
  }
}

function usersBlock(host: ViewHost, entry: ShareEntry, request: ViewRequest): ViewBlock {
  const { name = '' } = request.query
  const candidates = candidatesFor(host, [entry])
  const users = usersOf(host, entry, candidates)
  const wanted = name.trim().toLowerCase()
  const found = users.filter((one) => one.name.toLowerCase().includes(wanted))
  // Exceptions would get lost among hundreds.
  const { allowed = [], others = [] } = Object.groupBy(found, ({ verdict }) =>
    verdict === 'yes' ? 'allowed' : 'others',
  )
  const { items, links } = pageOfList([...others, ...allowed], request)
  const uncovered = candidates.length - users.length
  const notes = [
    uncovered > 0 && `Other known machines, which may not use it: ${uncovered}.`,
    entry.roles.length > 0 &&
      !entry.isStage &&
      'Every machine that gets one of its roles later may use it too.',
  ]
  return {
    id: 'users',
    title: entry.state === 'running' ? 'Who may use it' : 'Who may use it when it runs',
    kind: 'table',
    columns: ['Machine', 'May use it', 'Why', 'Now'],
    rows: items.map((user) => rowOf(entry, user)),
    ...links,
    empty: users.length === 0 ? 'No known machine may use it.' : 'No machine matches the filter.',
    note: notes.filter(Boolean).join(' ') || undefined,
    ...((users.length > 10 || name !== '') && { filters: [{ key: 'name', label: 'Name' }] }),
  }
}

function rowOf({ peers, roles, users = [] }: ShareEntry, user: ShareUser): ViewRow {
  const { id, name, verdict, obstacle, isConnected } = user
  const grounds = [
    ...(peers.includes(id) ? ['is named'] : []),
    ...user.roles.filter((role) => roles.includes(role)).map((role) => `has the role ${role}`),
  ]
  const why = `It ${grounds.join(' and ') || 'need not be named'}${obstacle === undefined ? '' : `, but ${obstacle}`}.`
  const presence = isConnected ? 'connected' : 'not connected'
  return {
    key: id,
    cells: [name, verdicts[verdict], why, users.includes(id) ? 'using it' : presence],
  }
}
