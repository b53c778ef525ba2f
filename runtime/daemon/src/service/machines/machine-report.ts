// What the dashboard says of each machine. It only reads what the agent has, so it sends nothing and wakes no session.

import { isHandshakeRefusal } from '@myelin/admission'
import type { NodeAgent } from '@myelin/agent'
import { coreOf } from '@myelin/agent'
import { holeTransportName, isIndirect } from '@myelin/fabric'
import { type Cell, type Phrase, plainReason, type ViewAction } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { decodeCertificate } from '@myelin/identity/x509'
import type { Session } from '@myelin/session'
import { darkTransportName, onionTransportName } from '@myelin/transport/hidden-address'
import { type KnownMachine, knownMachines } from '../../control/known-machines.ts'
import { PeerNames } from '../../control/peer-names.ts'
import { absenceOf, type MachineState, notAnswering } from './absence.ts'

/** Its `name` is never empty, and cannot be mistaken for that of another. */
export interface MachineReport extends KnownMachine, MachineState {
  /** Those of its session, or else those that it would get. */
  readonly roles: readonly string[]
  /** Undefined without a session. */
  readonly path?: Cell
  readonly isBlocked: boolean
}

const hiddenTransports: readonly string[] = [onionTransportName, darkTransportName, 'visit']
const connected: MachineState = { state: 'Connected', tone: 'good' }
const silent: MachineState = {
  ...notAnswering,
  reason: 'Its session is still open, but a ping has no answer.',
}

export function machineReports(agent: NodeAgent): MachineReport[] {
  const { fabric, peerMemory: memory, contacts, trust } = coreOf(agent)
  const { access, log: securityLog } = coreOf(agent).security
  const { judge, guard } = access
  const refusals = securityLog.recent().filter(isHandshakeRefusal)
  const refusalOf = new Map(refusals.map((event) => [event.agent, event]))
  // A peer that only a certificate or a pass admits must not vanish when that expires.
  const remembered = memory.list().map((one) => one.agent)
  const names = new PeerNames(agent)
  const { nameOf } = names
  return knownMachines(agent, remembered).map((known) => {
    const machine = { ...known, name: names.shown(known.id, known.name) }
    const { id, session } = machine
    const isBlocked = guard.isBlocked(id)
    if (session !== undefined) {
      const path = pathOf(session, nameOf)
      const state = machine.isSilent ? silent : connected
      return { ...machine, ...state, roles: session.roles, path, isBlocked }
    }
    const decision = judge.preview(id)
    const isKept = fabric.isKept(id)
    const contact = { ...machine.contact, retryMs: isKept ? machine.contact.retryMs : undefined }
    const hasSaidEnd = memory.get(id)?.endedMs !== undefined
    const absence = absenceOf({
      ...machine,
      contact,
      decision,
      restraint: guard.restraints.get(id),
      refusal: refusalOf.get(id),
      hasShownPass: fabric.known(id)?.record?.pass !== undefined,
      isKept,
      hasSaidEnd,
      isPassing:
        (hasSaidEnd || contacts.isTemporary(id)) &&
        !/manual|configuration/.test(trust.get(id)?.source ?? '') &&
        memory.get(id)?.isJoined !== true,
    })
    const roles = decision.isAdmitted ? decision.roles : []
    const reason = plainReason(absence.reason ?? '', nameOf)
    return { ...machine, ...absence, contact, reason, roles, isBlocked }
  })
}

/** Such as "Direct, tcp". A proxy on the side of a peer that has called cannot be seen. */
function pathOf(session: Session, nameOf: (id: AgentId) => string): Cell {
  const { transport, via } = session
  if (transport === holeTransportName) return 'Hole punched, udp'
  if (hiddenTransports.includes(transport)) return `Anonymous route, ${transport}`
  if (!isIndirect(session))
    return via === undefined ? `Direct, ${transport}` : `Proxy ${via}, ${transport}`
  if (via === undefined) return `Relay, ${transport}`
  const id = via as AgentId
  return ['Tunnel through ', linkTo({ id, name: nameOf(id) })]
}

export function linkTo({ id, name }: Pick<KnownMachine, 'id' | 'name'>): Phrase {
  return { text: name, to: { path: [id] } }
}

export function isAnswering({ session, isSilent }: KnownMachine): boolean {
  return session !== undefined && !isSilent
}

/** It does not change while the machine answers. */
export function lastContactOf(machine: KnownMachine): Cell {
  if (isAnswering(machine)) return 'now'
  return machine.heardMs === undefined ? '' : { atMs: machine.heardMs }
}

/** Without the id at its end, which the copy has. */
export function addressPhrase(id: AgentId, address: string): Phrase {
  return { text: address.replace(`/p2p/${id}`, ''), isCode: true, copy: address }
}

export function roundTripText(ms: number | undefined): string {
  if (ms === undefined) return 'not measured'
  return ms < 0.1 ? 'under 0.1 ms' : `${ms.toFixed(ms < 10 ? 1 : 0)} ms`
}

/** Of all its sessions since this agent started. */
export function trafficOf(agent: NodeAgent, { id, contact }: KnownMachine): Cell {
  const sessions = coreOf(agent).fabric.sessionsWith(id)
  const all = [contact, ...sessions.map(({ stats }) => stats)]
  const sum = (key: 'bytesSent' | 'bytesReceived') => ({
    bytes: all.reduce((total, one) => total + (one[key] ?? 0), 0),
  })
  return [sum('bytesReceived'), ' in, ', sum('bytesSent'), ' out']
}

/** What admits it only for a time, the earliest first. Trust that an operator or a token has given does not expire. */
export function expiriesOf(agent: NodeAgent, { id, session }: KnownMachine) {
  const ends = [
    { what: 'Certificate', atMs: session ? session.expiresMs : certificateEndOf(agent, id) },
    { what: 'Mesh pass', atMs: agent.trust.get(id)?.expiresMs },
  ]
  return ends
    .flatMap(({ what, atMs }) =>
      atMs !== undefined && Number.isFinite(atMs) ? { what, atMs } : [],
    )
    .sort((one, other) => one.atMs - other.atMs)
}

/** None for a machine that cannot be called. */
export function connectActions(machine: MachineReport): ViewAction[] {
  const { id, name, session, address, isBlocked } = machine
  if (session !== undefined || address === undefined || isBlocked) return []
  return [{ name: 'connect', given: { id }, label: 'Connect now', kind: 'primary', about: name }]
}

export function removeAction({ id, name }: MachineReport): ViewAction {
  const confirm = `Remove and block ${name}, and cancel the jobs that it has submitted`
  return {
    name: 'remove',
    given: { id },
    label: 'Remove',
    kind: 'destructive',
    about: name,
    confirm,
  }
}

/** Of the chain that it has shown last. */
function certificateEndOf(agent: NodeAgent, id: AgentId): number {
  const chain = coreOf(agent).security.access.judge.credentialsOf(id)?.chain ?? []
  const ends = chain.map(decodeCertificate).map((one) => (one.ok ? one.value.notAfterMs : Infinity))
  return Math.min(...ends)
}
