// The first page of the view "Machines": all known machines, those with trouble first, and
// below them the programs that have ended.

import type { NodeAgent } from '@myelin/agent'
import { counted } from '@myelin/agent'
import {
  type Cell,
  pageOfList,
  type Tone,
  type ViewPage,
  type ViewRequest,
  type ViewRow,
} from '@myelin/feature'
import { endedBlocks, forgetAllActions } from './ended-programs.ts'
import { type Invitations, inviteAction } from './invitations.ts'
import type { MachineReport } from './machine-report.ts'
import * as reports from './machine-report.ts'
import type { TripProbes } from './trip-probes.ts'

const reasonCharactersMax = 240
const ranks: Readonly<Record<Tone, number>> = { bad: 0, warning: 1, active: 2, good: 2, quiet: 3 }
const byName = new Intl.Collator('en', { numeric: true })
const stateFilters = new Map<string, (machine: MachineReport) => boolean>([
  ['connected', reports.isAnswering],
  ['not connected', (machine) => !reports.isAnswering(machine)],
])

interface ListParts {
  readonly probes: TripProbes
  readonly known: readonly MachineReport[]
  readonly invitations: Invitations
}

export function machineList(
  agent: NodeAgent,
  query: ViewRequest['query'],
  { probes, known, invitations }: ListParts,
): ViewPage {
  const all = known.filter(({ hasEnded }) => !hasEnded)
  const ended = known.filter(({ hasEnded }) => hasEnded)
  const wanted = (query.name ?? '').trim().toLowerCase()
  const isWanted = ({ id, name }: MachineReport) =>
    name.toLowerCase().includes(wanted) || id.toLowerCase() === wanted
  const found = all
    .filter(isWanted)
    .filter(stateFilters.get(query.state ?? '') ?? (() => true))
    .sort((a, b) => ranks[a.tone] - ranks[b.tone] || byName.compare(a.name, b.name))
  const { items, links } = pageOfList(found, { query })
  probes.refresh(items)
  const filters = [
    { key: 'name', label: 'Name' },
    { key: 'state', label: 'State', choices: [...stateFilters.keys()] },
  ]
  const listedEnded = query.state === 'connected' ? [] : ended.filter(isWanted)
  return {
    title: 'Machines',
    summary: summaryOf(all),
    actions: [inviteAction, ...forgetAllActions(listedEnded)],
    blocks: [
      ...invitations.tokenBlocks(),
      {
        id: 'machines',
        kind: 'table',
        columns: [
          'Machine',
          'State',
          'Address',
          'Last contact',
          'Path',
          'Round trip',
          'Version',
          'Roles',
          'Expiry',
        ],
        rows: items.map((one) => rowOf(agent, one)),
        empty:
          all.length === 0
            ? 'This agent knows no other machine yet.'
            : 'No machine matches the filter.',
        ...(all.length > 0 && { filters }),
        ...links,
      },
      ...invitations.listBlocks(),
      ...endedBlocks(listedEnded),
    ],
  }
}

function summaryOf(all: readonly MachineReport[]): Cell | undefined {
  if (all.length === 0) return undefined
  const connected = all.filter(reports.isAnswering).length
  const troubled = all.filter(({ tone }) => ranks[tone] < ranks.good).length
  const count = `${connected} of ${all.length} connected.`
  if (troubled === 0) return count
  const text = `${counted(troubled, 'machine')} ${troubled === 1 ? 'has' : 'have'} trouble.`
  return [`${count} `, { text, tone: 'bad' }]
}

function rowOf(agent: NodeAgent, machine: MachineReport): ViewRow {
  const { id, session, state, tone, version = '', roles, address } = machine
  const isAnswering = reports.isAnswering(machine)
  const [expiry] = reports.expiriesOf(agent, machine)
  return {
    key: id,
    cells: [
      reports.linkTo(machine),
      { badge: state, tone },
      address === undefined ? '' : reports.addressPhrase(id, address),
      reports.lastContactOf(machine),
      machine.path ?? '',
      session && isAnswering ? reports.roundTripText(session.stats.roundTripMs) : '',
      version,
      roles.join(', '),
      expiry ? [`${expiry.what} `, { atMs: expiry.atMs }] : '',
    ],
    note: isAnswering ? undefined : noteOf(machine),
  }
}

function noteOf({ reason = '', isBlocked, contact: { retryMs } }: MachineReport): Cell {
  const isLong = reason.length > reasonCharactersMax
  return [
    isLong ? `${reason.slice(0, reasonCharactersMax).toWellFormed()}…` : reason,
    ...(retryMs === undefined || isBlocked ? [] : [' · Next attempt ', { atMs: retryMs }]),
  ]
}
