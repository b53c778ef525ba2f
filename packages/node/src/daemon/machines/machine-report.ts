// What the dashboard says of each machine. It only reads what the agent has, so it sends nothing and wakes no session.

import { redactUrls } from '@myelin/base'
import { holeTransportName, isIndirect } from '@myelin/fabric'
import type { Cell, Phrase, ViewAction } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { decodeCertificate } from '@myelin/identity/x509'
import type { Session } from '@myelin/session'
import { darkTransportName, onionTransportName } from '@myelin/transport/hidden-address'
import { isHandshakeRefusal } from '../../admission/refusals.ts'
import type { NodeAgent } from '../../agent/node-agent.ts'
import { coreOf, type KnownMachine, knownMachines } from '../../control/known-machines.ts'
import { knownName } from '../../control/known-name.ts'
import { PeerNames } from '../../control/peer-names.ts'
import { absenceOf, type MachineState } from './absence.ts'

/** Its `name` is never empty, and cannot be mistaken for that of another. */
export interface MachineReport extends KnownMachine, MachineState {
  /** Those of its session, or else those that it would get. */
  readonly roles: readonly string[]
  /** Undefined without a session. */
  readonly path?: Cell
  readonly isBlocked: boolean
}

const hiddenTransports: readonly string[] = [onionTransportName, darkTransportName, 'visit']

export function machineReports(agent: NodeAgent): MachineReport[] {
  const { fabric, access, memory, securityLog, contacts, trust } = coreOf(agent)
  const { judge, guard } = access
  const refusals = securityLog.recent().filter(isHandshakeRefusal)
  const refusalOf = new Map(refusals.map((event) => [event.agent, event]))
  // A peer that only a certificate or a pass admits must not vanish when that expires.
  const remembered = memory.list().map((one) => one.agent)
  const names = new PeerNames(agent)
  const nameOf = (id: AgentId, claimed = knownName(agent, id)) => names.shown(id, claimed)
  return knownMachines(agent, remembered).map((known) => {
    const machine = { ...known, name: nameOf(known.id, known.name) }
    const { id, session } = machine
    const isBlocked = guard.isBlocked(id)
    if (session !== undefined) {
      const path = pathOf(session, nameOf)
      return { ...machine, state: 'Connected', tone: 'good', roles: session.roles, path, isBlocked }
    }
    const judgement = judge.preview(id)
    const isKept = fabric.isKept(id)
    const contact = { ...machine.contact, retryMs: isKept ? machine.contact.retryMs : undefined }
    const absence = absenceOf({
      ...machine,
      contact,
      judgement,
      restraint: guard.restraints.get(id),
      refusal: refusalOf.get(id),
      hasShownPass: fabric.known(id)?.record?.pass !== undefined,
      isKept,
      isPassing:
        contacts.isTemporary(id) &&
        !/manual|configuration/.test(trust.get(id)?.source ?? '') &&
        memory.get(id)?.isJoined !== true,
    })
    const roles = judgement.isAdmitted ? judgement.roles : []
    const reason = plainReason(absence.reason ?? '')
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

/** Without the codes of errors, and without the keys and passwords in addresses. */
export function plainReason(text: string): string {
  return redactUrls(text).replaceAll(/\b(?:TRANSPORT|SESSION|FABRIC|BASE)_[A-Z_]+: /g, '')
}

export function linkTo({ id, name }: Pick<KnownMachine, 'id' | 'name'>): Phrase {
  return { text: name, to: { path: [id] } }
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
  return [{ name: 'connect', given: { id }, label: 'Connect now', about: name }]
}

/** Of the chain that it has shown last. */
function certificateEndOf(agent: NodeAgent, id: AgentId): number {
  const chain = coreOf(agent).access.judge.credentialsOf(id)?.chain ?? []
  const ends = chain.map(decodeCertificate).map((one) => (one.ok ? one.value.notAfterMs : Infinity))
  return Math.min(...ends)
}
