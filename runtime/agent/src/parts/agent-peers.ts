// What an agent knows of its peers from the start, and what it remembers of them.

import { isChosen, peerRoomOf } from '@myelin/admission'
import { type Clock, describeError, type Logger } from '@myelin/base'
import type { Fabric } from '@myelin/fabric'
import { NodeError } from '@myelin/feature'
import type { Guard } from '@myelin/guard'
import { blockOf } from '@myelin/guard'
import { type PostQuantumPins, readFingerprint } from '@myelin/home'
import { type AgentId, isOnlyRelay, parseAgentId, rolesOr, type TrustStore } from '@myelin/identity'
import { splitPeer } from '@myelin/transport'
import { withoutOnions } from '@myelin/transport/hidden-address'
import type { Configuration } from '../configuration/config-settings.ts'
import type { AgentCore } from '../core.ts'
import { isStop } from '../health/contacts.ts'
import type { TrustedPeer } from './create-options.ts'

export interface FirstTrustParts {
  readonly trust: TrustStore
  readonly pins: PostQuantumPins
  readonly guard: Pick<Guard, 'restraints'>
  readonly clock: Clock
  readonly logger: Logger
}

/** Trusts the peers in options and configuration, except those that an operator has removed. */
export async function addTrust(
  { trust, pins, guard, clock, logger }: FirstTrustParts,
  trusted: readonly TrustedPeer[],
  peers: readonly string[],
): Promise<void> {
  const addedMs = clock.wallMs()
  const isOut = (agent: AgentId) => {
    if (blockOf(guard, agent) !== 'removed') return false
    const mend = `myelin trust add ${agent}`
    logger.log('warn', 'peer-stays-removed', { agent, reason: 'it was removed by hand', mend })
    return true
  }
  for (const { agent, name, roles, postQuantumKey } of trusted) {
    const named = name === undefined ? {} : { name }
    if (isOut(agent)) continue
    if (postQuantumKey !== undefined)
      await pins.put({ agent, key: readFingerprint(postQuantumKey), source: 'manual' })
    await trust.add({ agent, ...named, ...rolesOr(roles, trust.get(agent)), addedMs })
  }
  for (const address of peers) {
    const parsed = parseAgentId(splitPeer(address).peer ?? '')
    if (!parsed.ok) continue
    const agent = parsed.value
    const before = trust.get(agent)
    if ((before !== undefined && !isOnlyRelay(before)) || isOut(agent)) continue
    await trust.add({ agent, ...rolesOr(undefined), source: 'configuration', addedMs })
  }
}

/** Ends the trust that an entry of `peers` or `relay.use` has given, once that entry is gone. */
export async function endFormerPeers(
  trust: TrustStore,
  { peers, relay }: Pick<Configuration, 'peers' | 'relay'>,
): Promise<void> {
  const [listed, relays] = [peersOf(peers), peersOf(relay.use)]
  for (const entry of trust.list()) {
    const { agent, source } = entry
    const isNamed = listed.has(agent) || (isOnlyRelay(entry) && relays.has(agent))
    if (source === 'configuration' && !isNamed) await trust.lapse(agent)
  }
}

/** A session proves its peer, so the peer's record says where it can be found again. */
export function rememberPeers(agent: AgentCore, logger: Logger): void {
  const { fabric, peerMemory: memory, contacts } = agent
  const failureOf = (id: AgentId) => (error: unknown) =>
    logger.log('warn', 'peer-memory-failed', { agent: id, reason: describeError(error) })
  memory.spare((id) => isChosen(agent, id))
  fabric.targets.spare(peerRoomOf(agent))
  fabric.watchPeers((event) => {
    if (event.kind === 'disconnected' && isStop(event) && contacts.isTemporary(event.agent)) {
      const endedMs = Math.floor(contacts.of(event.agent).endedMs ?? 0)
      memory.noteEnd(event.agent, endedMs).catch(failureOf(event.agent))
    }
    if (event.kind !== 'connected') return
    const { agent: id, name } = event.peer
    followNaming(agent, id, name)
    rememberPeer(agent, id, name).catch(failureOf(id))
  })
}

/** A peer keeps the name under which it was first met, unless that was only the number of an unnamed agent. */
function followNaming(
  { fabric, peerMemory: memory }: AgentCore,
  agent: AgentId,
  name: string,
): void {
  const claimed = memory.get(agent)?.name ?? ''
  const wasUnnamed = /^agent-\d+$/.test(claimed) && fabric.known(agent)?.name === claimed
  if (wasUnnamed && name !== '' && name !== claimed) fabric.learn({ agent, addresses: [], name })
}

export async function rememberPeer(agent: AgentCore, id: AgentId, name = ''): Promise<void> {
  const known = agent.fabric.known(id)
  // Members of a cluster may know each other by certificate alone. They displace no other peer.
  const isCertified = () =>
    agent.peerMemory.hasRoomFor(id) &&
    agent.fabric.peers().some((peer) => peer.agent === id && peer.expiresMs !== undefined)
  if (known === undefined || (agent.trust.get(id) === undefined && !isCertified())) return
  const addresses = withoutOnions(known.addresses)
  await agent.peerMemory.remember({ ...known, addresses, name: name === '' ? known.name : name })
}

export function learnAddress(agent: Pick<Fabric, 'learn'>, text: string): void {
  const { address, peer } = splitPeer(text)
  const parsed = parseAgentId(peer ?? '')
  if (!parsed.ok) {
    throw new NodeError('NODE_CONFIGURATION', `${text} does not end in /p2p/<agent id>`, {
      kind: 'usage',
    })
  }
  agent.learn({ agent: parsed.value, addresses: [address] })
}

/** The agents that addresses end in. */
export function peersOf(addresses: readonly string[]): ReadonlySet<AgentId> {
  return new Set(
    addresses.flatMap((address) => {
      const parsed = parseAgentId(splitPeer(address).peer ?? '')
      return parsed.ok ? [parsed.value] : []
    }),
  )
}
