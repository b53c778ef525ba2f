// Interprets the parameters of control methods: agents, roles and addresses. An invalid parameter
// is a `NODE_CONTROL` of kind usage. A valid one that leads to no agent is a `NODE_PEER`.

import type { NameWait, NodeAgent, PeerDiscovery } from '@myelin/agent'
import { coreOf, runnerOf } from '@myelin/agent'
import type { Fabric } from '@myelin/fabric'
import type { LocalProgram } from '@myelin/fabric/local'
import { parameterFault, peerFault, quoted } from '@myelin/feature'
import {
  type AgentId,
  agentNameRule,
  agentNameText,
  parseAgentId,
  readAgentId,
  readAgentName,
} from '@myelin/identity'
import { isLiving } from '@myelin/overlay/basics'
import { addressProblem, parseAddress, readAddress, splitPeer } from '@myelin/transport'
import { parseSiteAddress } from '@myelin/transport/site-address'
import { commandPrograms } from '../programs/command-programs.ts'
import { knownName } from './known-name.ts'

/**
 * Finds the agent that a person means, by its id, by an address that ends in one, or by a name.
 * Only agents that may have a session are called.
 */
export function targetOf(agent: NodeAgent, written: string): AgentId {
  const isAddress = hasPeer(written)
  if (isAddress) parsePeer(written)
  // An id, even an invalid one, is never taken for a name, because an agent may use the id of another as its name.
  // Writing a name that is the key of its agent shows trust in that agent.
  const keyed = agentOfKeyName(agent, written)
  if (keyed !== undefined) return keyed
  const own = isAddress ? undefined : idIn(written)
  const isName = !isAddress && own === undefined
  const to = own ?? (isAddress ? (readAddress(written) ?? written) : agentNameText(written))
  const named = isName ? onlyOne(to, targetsOf(agent).names?.candidates(to)) : undefined
  if (isName && named === undefined && to === agent.name) {
    throw peerFault(
      `"${to}" is this agent itself; name another agent, or choose another sender with --home`,
    )
  }
  const id = agent.sessions.resolve(to)
  // If certificates admit agents, only the handshake can tell.
  const mayBeCertified = agent.configuration.certificates.admission !== 'ignore'
  if (!isKnown(agent, id) && !mayBeCertified) {
    const problem = `${id} is not trusted, so a session with it is not possible`
    throw peerFault(`${problem}; if you trust it, run: myelin trust add ${id}`)
  }
  return id
}

/** Learns a name that contains the key of its agent, such as that of an onion service. Undefined for other texts. */
export function agentOfKeyName(agent: NodeAgent, written: string): AgentId | undefined {
  const isKeyName = !hasPeer(written) && runnerOf(agent).isKeyName(written)
  return isKeyName ? agent.sessions.resolve(written) : undefined
}

function isKnown(agent: NodeAgent, id: AgentId): boolean {
  const { trust, network, mesh } = agent
  const entry = trust.get(id) ?? network.discovery.get(id) ?? mesh?.member(id)
  // A bounded view has met few of the members, so only the handshake can tell.
  const { access } = coreOf(agent).security
  const mayBeMember = mesh?.isBounded === true && access.admitsUnknown && !access.isRemoved(id)
  return entry !== undefined || mayBeMember || mayShowPass(agent, id)
}

/** A mesh stores no trust. A member that is away after a restart is known by its address alone. */
function mayShowPass(agent: NodeAgent, id: AgentId): boolean {
  const { configuration, peerMemory: memory, security } = coreOf(agent)
  const isRemembered = memory.get(id) !== undefined && !security.access.isRemoved(id)
  return isRemembered && configuration.mesh.admission !== 'ignore'
}

/** Whether a text is the id of this agent, or its name while no peer has that name too. */
export function isOwnAgent({ id, name, targets }: Fabric, written: string): boolean {
  if (written !== name) return written === id
  return !targets.names?.candidates(written).length
}

/** The commands as a program of this agent. Undefined unless `to` means this agent, and it has a door. */
export function commandProgram(agent: NodeAgent, to: string): LocalProgram | undefined {
  return isOwnAgent(coreOf(agent).fabric, to) ? commandPrograms.get(agent)?.program : undefined
}

/** Finds an agent as `targetOf` does. It may also be this one. */
export function memberOf(agent: NodeAgent, written: string): AgentId {
  return written === agent.id || written === agent.name ? agent.id : targetOf(agent, written)
}

/** Like `targetOf`, once discovery has had its time to find a name. */
export async function awaitTarget(
  agent: NodeAgent,
  written: string,
  wait: NameWait,
): Promise<AgentId> {
  if (isNamePending(agent, written, wait)) await targetsOf(agent).whenResolved(written, wait)
  const id = parseAgentId(written)
  const isMissing = id.ok && id.value !== agent.id && !isKnown(agent, id.value)
  if (isMissing) await (agent.network.discovery as PeerDiscovery).firstSearch(id.value, wait)
  return targetOf(agent, written)
}

/** Whether a call should wait for the agent with this name. */
export function isNamePending(agent: NodeAgent, written: string, wait: NameWait = {}): boolean {
  const isOther = !hasPeer(written) && written !== agent.name && !runnerOf(agent).isKeyName(written)
  return isOther && targetsOf(agent).isPending(written, wait)
}

function targetsOf(agent: NodeAgent): Fabric['targets'] {
  return coreOf(agent).fabric.targets
}

/** A decision about an agent may be meant for one that has gone, so every trusted claimant counts. */
function agentNamed(agent: NodeAgent, name: string): AgentId | undefined {
  const isCurrent = (id: AgentId) =>
    agent.trust.get(id) !== undefined ||
    isLiving(agent.mesh?.member(id)) ||
    agent.peers().some((peer) => peer.agent === id)
  const all = targetsOf(agent).names?.claimants(name) ?? []
  const current = all.filter(isCurrent)
  return onlyOne(name, current.length > 0 ? current : all.filter((id) => mayShowPass(agent, id)))
}

/** For a right that lasts, every agent counts that has had the name and could come back. */
export function requireSole(agent: NodeAgent, written: string): void {
  if (hasPeer(written) || idIn(written) !== undefined) return
  const all = targetsOf(agent).names?.claimants(written)
  onlyOne(
    written,
    all?.filter((id) => isKnown(agent, id)),
  )
}

/** The names that agents give themselves prove nothing, so the user has to decide between several. */
function onlyOne(name: string, found: readonly AgentId[] = []): AgentId | undefined {
  if (found.length < 2) return found[0]
  const hint =
    'use the agent id, or give them different names with: myelin trust add AGENT --name NAME'
  const count = `${found.length} trusted agents are called "${name}"`
  throw peerFault(`${count} (${found.join(', ')}); ${hint}`)
}

/** Finds any agent, trusted or not, by id or name. Returns undefined if no agent has the name. */
export function anyAgent(agent: NodeAgent, written: string): AgentId | undefined {
  return idIn(written) ?? agentNamed(agent, written)
}

/** Returns the id in a text, or undefined if it may be a name. Throws if the id is invalid. */
function idIn(written: string): AgentId | undefined {
  const read = readAgentId(written)
  if (read === undefined || read.ok) return read?.value
  throw parameterFault(`${quoted(written)} is not a valid agent id; copy all of its 52 characters`)
}

/** True for an address that names its peer: a multiaddr, or `host:port/p2p/…`. */
function hasPeer(written: string): boolean {
  return written.startsWith('/') || written.includes('/p2p/')
}

/** Returns the name by which `targetOf` finds the agent. Empty if it has none, or if other agents use it too. */
export function callNameOf(agent: NodeAgent, id: AgentId): string {
  const name = knownName(agent, id)
  try {
    return name !== '' && !parseAgentId(name).ok && agentNamed(agent, name) === id ? name : ''
  } catch {
    return ''
  }
}

/** Reads an agent id, or an address that ends in one. */
export function parsePeer(written: string): { readonly id: AgentId; readonly address?: string } {
  const isAddress = hasPeer(written)
  const whole = isAddress ? (readAddress(written) ?? written) : ''
  const { address, peer } = isAddress ? splitPeer(whole) : { address: '', peer: written }
  const id = idIn(peer ?? '')
  if (id === undefined) {
    const hint = 'write an agent id (12D3KooW…) or an address that ends in /p2p/<agent id>'
    throw parameterFault(`${quoted(written)} does not name an agent; ${hint}`)
  }
  return isAddress ? { id, address: requireAddress(address) } : { id }
}

/** Returns the multiaddr of an address as people write it. */
export function requireAddress(written: string): string {
  const text = readAddress(written) ?? written
  const parsed = parseAddress(text)
  if (parsed.ok || parseSiteAddress(text)?.service !== undefined) return text
  const { problem, mend } = addressProblem(text, parsed.fault)
  throw parameterFault(`${quoted(written)} ${problem}; ${mend}`)
}

/** Addresses that lead back to the machine of the caller. A token that has no others is useless elsewhere. */
export function areLocal(addresses: readonly string[]): boolean {
  const local = /^\/(?:ip4\/127\.|ip6\/::1\/|dns[46]?\/localhost\/|unix\/|shm\/|memory\/)/
  return addresses.length > 0 && addresses.every((address) => local.test(address))
}

/** Returns the name in its normalised spelling. */
export function requireName(agent: NodeAgent, written: string, id: AgentId): string {
  const name = readAgentName(written)
  if (name === undefined || readAgentId(name) !== undefined)
    throw parameterFault(`${quoted(written)} cannot be a name; use ${agentNameRule}`)
  const isTaken = (entry: { readonly name?: string; readonly agent: AgentId }) =>
    entry.agent !== id && entry.name !== undefined && agentNameText(entry.name) === name
  const other = agent.trust.list().find(isTaken)
  if (other === undefined) return name
  throw peerFault(`${other.agent} is already called "${name}"; choose another name`)
}

/**
 * A role that no rule mentions would give no rights. That is an error, so that such a role cannot
 * be mistaken for one.
 */
export function requireRoles({ security }: NodeAgent, roles: readonly string[]): void {
  const unknown = roles.find((role) => !security.roles.includes(role))
  if (unknown === undefined) return
  throw parameterFault(
    `there is no role ${quoted(unknown)}; use one of ${security.roles.join(', ')}`,
  )
}
