// The page of one machine: its connection or why it has none, its rights, and its addresses.

import { vouchers } from '@myelin/admission'
import type { NodeAgent } from '@myelin/agent'
import { coreOf } from '@myelin/agent'
import { redactAddresses } from '@myelin/base'
import { holeTransportName } from '@myelin/fabric'
import {
  type Cell,
  plainReason,
  type ViewAction,
  type ViewFact,
  type ViewPage,
  type ViewRow,
} from '@myelin/feature'
import { blockOf } from '@myelin/guard'
import { parseAgentId } from '@myelin/identity'
import type { Session } from '@myelin/session'
import { PeerNames } from '../../control/peer-names.ts'
import { waysTo } from '../../control/peer-ways.ts'
import type { MachineReport } from './machine-report.ts'
import * as reports from './machine-report.ts'

export function machinePage(agent: NodeAgent, machine: MachineReport): ViewPage {
  const { id, name, session, state, tone, reason } = machine
  const ping: ViewAction = {
    name: 'ping',
    given: { id },
    label: 'Measure round trip',
    about: name,
  }
  const removal = machine.isBlocked || machine.hasEnded ? [] : [reports.removeAction(machine)]
  const connection = session ? sessionFacts(agent, machine, session) : absenceFacts(agent, machine)
  return {
    title: name,
    parents: [{ label: 'Machines', to: {} }],
    summary: [{ badge: state, tone }, reason ? ` ${reason}` : ''],
    actions: [...(session ? [ping] : reports.connectActions(machine)), ...removal],
    blocks: [
      { id: 'connection', title: 'Connection', kind: 'facts', facts: connection, isHalf: true },
      {
        id: 'rights',
        title: 'Identity and rights',
        kind: 'facts',
        facts: rightsFacts(agent, machine),
        isHalf: true,
      },
      {
        id: 'addresses',
        title: 'Addresses',
        kind: 'table',
        columns: ['Address', 'State'],
        rows: addressRows(agent, machine),
        empty: 'No address of it is known.',
      },
    ],
  }
}

/** Undefined unless this is the id of an agent that was removed. */
export function removedPage(agent: NodeAgent, written: string): ViewPage | undefined {
  const id = parseAgentId(written)
  if (!id.ok || blockOf(coreOf(agent).security.access.guard, id.value) !== 'removed')
    return undefined
  const command = `myelin trust add ${id.value}`
  return {
    title: 'Removed machine',
    parents: [{ label: 'Machines', to: {} }],
    summary: ['To let it in again, run ', { text: command, isCode: true, copy: command }],
    blocks: [],
  }
}

function sessionFacts(agent: NodeAgent, machine: MachineReport, session: Session): ViewFact[] {
  const { roundTripMs } = session.stats
  const hole = agent.network.nat?.outcome(machine.id)
  const isHoleMissing = hole?.isOpen === false && session.transport !== holeTransportName
  const kind = roundTripMs === undefined ? '' : ', the shortest of the latest measurements'
  return [
    ['Path', machine.path ?? ''],
    ...optional(
      'Hole punching',
      isHoleMissing && `failed: ${plainReason(hole.reason, new PeerNames(agent).nameOf)}`,
    ),
    ['Opened by', session.isInitiator ? 'this agent' : 'the peer'],
    ['Last contact', reports.lastContactOf(machine)],
    ...optional('Round trip', !machine.isSilent && `${reports.roundTripText(roundTripMs)}${kind}`),
    ['Traffic', reports.trafficOf(agent, machine)],
  ]
}

function absenceFacts(agent: NodeAgent, machine: MachineReport): ViewFact[] {
  const { fabric } = coreOf(agent)
  const { access } = coreOf(agent).security
  const { calledMs, retryMs } = machine.contact
  const unplanned = fabric.isKept(machine.id) ? 'in progress' : 'when a session is needed'
  const next = retryMs === undefined ? unplanned : { atMs: retryMs }
  const untilMs = access.guard.restraints.get(machine.id)?.untilMs
  const blockEnd = untilMs === undefined ? 'when you trust it again' : { atMs: untilMs }
  return [
    ['Last contact', reports.lastContactOf(machine) || 'none since this agent started'],
    ...optional('Last attempt', calledMs !== undefined && { atMs: calledMs }),
    ...optional('Next attempt', reports.connectActions(machine).length > 0 && next),
    ...optional('Block ends', machine.isBlocked && blockEnd),
    ['Traffic', reports.trafficOf(agent, machine)],
  ]
}

function rightsFacts(agent: NodeAgent, machine: MachineReport): ViewFact[] {
  const { id, version = 'unknown', roles } = machine
  const decision = coreOf(agent).security.access.judge.preview(id)
  const expiries = reports.expiriesOf(agent, machine)
  return [
    ['Agent id', { text: id, isCode: true, copy: id }],
    ['Version', version],
    ['Roles', roles.join(', ') || 'none'],
    ...optional('Admission', decision.isAdmitted && `${vouchers[decision.by]}.`),
    ...expiries.map(({ what, atMs }): ViewFact => [`${what} expiry`, { atMs }]),
    ...optional('Expiry', decision.isAdmitted && expiries.length === 0 && 'none'),
  ]
}

function addressRows(agent: NodeAgent, { id, contact }: MachineReport): ViewRow[] {
  const { nameOf } = new PeerNames(agent)
  return waysTo(agent, id).map(({ address, isUsed, reason }, at) => {
    const failure = contact.dials?.find((one) => one.address === address)?.reason
    const why = failure?.replace(`cannot dial ${address}: `, '') ?? reason
    const state = isUsed ? `in use: ${reason}` : plainReason(why, nameOf)
    return { key: String(at), cells: [reports.addressPhrase(id, redactAddresses(address)), state] }
  })
}

function optional(label: string, value: Cell | false): ViewFact[] {
  return value === false ? [] : [[label, value]]
}
