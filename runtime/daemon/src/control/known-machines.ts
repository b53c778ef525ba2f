// The machines that an agent knows, for `myelin status` and the dashboard.

import type { Contact, NodeAgent } from '@myelin/agent'
import { coreOf, type KnownAgent, knownAgents } from '@myelin/agent'
import { redactAddresses } from '@myelin/base'
import { isNearAddress } from '@myelin/fabric'
import { answerMs } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { Session } from '@myelin/session'
import { tunnelTarget } from '@myelin/transport'
import { knownName } from './known-name.ts'

export interface KnownMachine {
  readonly id: AgentId
  /** Empty if it is not known. */
  readonly name: string
  readonly session: Session | undefined
  /** Whether it has a session in which it does not answer. */
  readonly isSilent: boolean
  /** When its last record arrived, as Unix time in ms. */
  readonly heardMs: number | undefined
  readonly version: string | undefined
  /** That of its session, or else the best known one. It is redacted. */
  readonly address: string | undefined
  /** Undefined unless discovery has found it, or it is a member of the mesh. */
  readonly meshState: KnownAgent['state'] | undefined
  readonly contact: Contact
}

/** Those that are connected, trusted or found, and the `others`. */
export function knownMachines(agent: NodeAgent, others: readonly AgentId[] = []): KnownMachine[] {
  const { fabric, contacts, peerMemory: memory } = coreOf(agent)
  const sessions = fabric.sessionsByPeer()
  const found = new Map(
    knownAgents(agent).flatMap((one) => (one.state === 'left' ? [] : [[one.agent, one]])),
  )
  const trusted = agent.trust.list().map((one) => one.agent)
  const ids = new Set([...sessions.keys(), ...trusted, ...found.keys(), ...others])
  ids.delete(agent.id)
  return [...ids].map((id) => {
    const [session, contact] = [sessions.get(id), contacts.of(id)]
    const address = session?.remoteAddress ?? bestOf(fabric.known(id)?.addresses ?? [])
    return {
      id,
      name: knownName(agent, id) || session?.peer.name || (found.get(id)?.name ?? ''),
      session,
      isSilent: session !== undefined && session.unansweredMs > answerMs,
      heardMs: session ? contacts.heardIn(session) : (contact.heardMs ?? memory.get(id)?.endedMs),
      version: contacts.versionOf(id),
      address: address && redactAddresses(address),
      meshState: found.get(id)?.state,
      contact,
    }
  })
}

/** A loopback address says little about where a peer is, and that of a tunnel nothing. */
export function bestOf(addresses: readonly string[]): string | undefined {
  const own = addresses.filter((address) => !tunnelTarget(address).ok)
  return own.find((address) => !isNearAddress(address)) ?? own[0] ?? addresses[0]
}
