// The control method `status`: who the agent is, and which machines it knows.

import { resolve } from 'node:path'
import { ownVersion, redactAddresses } from '@myelin/base'
import { knownAgents } from '../agent/topology.ts'
import type { AgentCore } from '../core.ts'
import type { ControlParts } from './control-parts.ts'
import type { ControlMachine, ControlStatus } from './control-protocol.ts'
import { knownName } from './known-name.ts'

const machinesMax = 1024
/** Read at the start, because after an upgrade the manifest names a release that this process does not run. */
const version = ownVersion()

export function statusOf(parts: ControlParts): ControlStatus {
  const { agent, logFile = agent.configuration.log.file } = parts
  const { unread, outbox, deadLetters } = agent.mail.box.stats
  return {
    agent: agent.id,
    name: agent.name,
    pid: process.pid,
    addresses: agent.addresses,
    peers: agent.peers().length,
    traffic: agent.stats().traffic,
    security: agent.security.log.counts,
    version,
    startedMs: contactsOf(parts).startedMs,
    logFile: logFile === undefined ? undefined : resolve(logFile),
    mail: {
      unread: unread.messages,
      outbox: outbox.reduce((sum, { messages }) => sum + messages, 0),
      deadLetters,
    },
    machines: machinesOf(parts),
  }
}

function machinesOf(parts: ControlParts): ControlMachine[] {
  const { agent, clock } = parts
  const sessions = new Map(agent.peers().map((peer) => [peer.agent, peer]))
  const found = new Map(
    knownAgents(agent).flatMap((one) => (one.state === 'left' ? [] : [[one.agent, one.name]])),
  )
  const ids = new Set([
    ...sessions.keys(),
    ...agent.trust.list().map((one) => one.agent),
    ...found.keys(),
  ])
  ids.delete(agent.id)
  return [...ids].slice(0, machinesMax).map((id) => {
    const session = sessions.get(id)
    const address = session?.remoteAddress ?? agent.sessions.known(id)?.addresses[0]
    return {
      agent: id,
      name: knownName(agent, id) || session?.name || (found.get(id) ?? ''),
      isConnected: session !== undefined,
      version: contactsOf(parts).versionOf(id),
      address: address && redactAddresses(address),
      lastContactMs: session === undefined ? contactsOf(parts).of(id).endedMs : clock.wallMs(),
    }
  })
}

/** Every agent has them, but they are no part of its public type. */
function contactsOf({ agent }: ControlParts): AgentCore['contacts'] {
  return (agent as unknown as AgentCore).contacts
}
