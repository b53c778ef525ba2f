// The control method `status`: who the agent is, and which machines it knows.

import { resolve } from 'node:path'
import { coreOf } from '@myelin/agent'
import { ownVersion, redactAddresses } from '@myelin/base'
import type { ControlParts } from './control-parts.ts'
import type { ControlMachine, ControlStatus } from './control-results.ts'
import { knownMachines } from './known-machines.ts'

const machinesMax = 1024
/** Read at the start, because after an upgrade the manifest names a release that this process does not run. */
const version = ownVersion()

export function statusOf(parts: ControlParts): ControlStatus {
  const { agent, logFile = agent.configuration.log.file } = parts
  const { announce } = agent.configuration
  const { unread, outbox, deadLetters } = agent.mail.box.stats
  return {
    agent: agent.id,
    name: agent.name,
    pid: process.pid,
    addresses: agent.addresses,
    announced: announce.length === 0 ? undefined : announce.map(redactAddresses),
    peers: agent.peers().length,
    traffic: agent.stats().traffic,
    security: agent.security.log.counts,
    version,
    startedMs: coreOf(agent).contacts.startedMs,
    logFile: logFile === undefined ? undefined : resolve(logFile),
    mail: {
      unread: unread.messages,
      outbox: outbox.reduce((sum, { messages }) => sum + messages, 0),
      deadLetters,
    },
    machines: machinesOf(parts),
  }
}

function machinesOf({ agent }: ControlParts): ControlMachine[] {
  return knownMachines(agent)
    .slice(0, machinesMax)
    .map(({ id, name, session, isSilent, version, address, heardMs }) => ({
      agent: id,
      name,
      isConnected: session !== undefined,
      ...(isSilent && { isSilent }),
      version,
      address,
      lastContactMs: heardMs,
    }))
}
