// The agents that can hide others: members of the mesh that are there and offer it, with a key in their records.
// An agent without a mesh tries its connected peers.

import type { Random } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { encapsulateXWing } from '@myelin/crypto'
import type { Fabric } from '@myelin/fabric'
import type { PeerRecord } from '@myelin/identity'
import { type AgentId, mailKeyOf } from '@myelin/identity'
import type { Member } from '@myelin/overlay'
import { decodeOffer, type RelayOffer } from '@myelin/overlay'
import { TransportError } from '@myelin/transport'
import { darkTransportName } from '@myelin/transport/hidden-address'
import { addressGroup } from '../address-group.ts'

const usableKeys = new WeakMap<PeerRecord, boolean>()

export interface RelayAgent {
  readonly agent: AgentId
  /** The X-Wing key of its record. */
  readonly sealKey: Uint8Array
  /** The network in which it is. */
  readonly group: string
  /** The number of its run, if it has announced one. */
  readonly run?: number | undefined
}

export interface RelayWish {
  /** What the agents have to do. */
  readonly service: 'onion' | 'mix'
  readonly without?: AgentId | undefined
}

/** What routes and mixes use of the mesh. */
export interface RelayMesh {
  /** That of this agent. */
  readonly offer: RelayOffer
  /** Neighbours could steer a choice among a part of the members, so there are no relays then. */
  readonly isBounded?: boolean
  members(): readonly Member[]
  member(agent: AgentId): Member | undefined
  record(agent: AgentId): Promise<PeerRecord | undefined>
}

export interface RelayHost {
  readonly fabric: Fabric
  readonly mesh: RelayMesh | undefined
  /** An agent that this one has removed stays a member for the others. */
  isShut?(agent: AgentId): boolean
  /** Whether this agent would first have to build an onion route to reach another. */
  needsRoute?(agent: AgentId): boolean
}

/** Agents that are there now, apart from this one. */
export function presentAgents(
  host: RelayHost,
  { service, without }: RelayWish,
): readonly AgentId[] {
  const { fabric, mesh } = host
  if (mesh?.isBounded) return []
  const alive = (mesh?.members() ?? []).filter(({ state }) => state === 'alive')
  // A dark domain would see who uses it as a relay.
  const peers = fabric.peers().filter(({ transport }) => transport !== darkTransportName)
  const ids = new Set([...peers, ...alive].map(({ agent }) => agent))
  const isWilling = (id: AgentId) =>
    mesh === undefined || (mesh.member(id) !== undefined && offerBy(host, id)?.[service] !== false)
  return [...ids].filter(
    (id) => id !== without && id !== fabric.id && isWilling(id) && !host.isShut?.(id),
  )
}

/** Returns undefined for an agent that has announced nothing. */
export function offerBy({ fabric, mesh }: RelayHost, agent: AgentId): RelayOffer | undefined {
  return agent === fabric.id ? mesh?.offer : decodeOffer(mesh?.member(agent)?.topics ?? [])
}

/** The same agents with their keys, in random order. */
export async function relayAgents(
  host: RelayHost,
  wish: RelayWish,
  random: Random,
): Promise<readonly RelayAgent[]> {
  if (host.mesh?.isBounded) {
    const message = 'onion routes need the list of all members; set mesh.view to full'
    throw new TransportError('TRANSPORT_UNREACHABLE', message, { kind: 'usage' })
  }
  const present = shuffled(presentAgents(host, wish), random)
  const found = await Promise.all(present.map((agent) => relayOf(host, agent)))
  return found.filter((relay) => relay !== undefined)
}

/** Returns the network in which an agent is, as far as its addresses tell. */
export function groupOf({ fabric, mesh }: RelayHost, agent: AgentId): string {
  const isSelf = agent === fabric.id
  const known = isSelf ? fabric.addresses : fabric.known(agent)?.addresses
  return addressGroup(known ?? mesh?.member(agent)?.addresses ?? [])
}

/** Asks the mesh for the record of the agent only if it has none, and none is `stored`. */
export async function relayOf(
  host: RelayHost,
  agent: AgentId,
  stored?: PeerRecord,
): Promise<RelayAgent | undefined> {
  const { fabric, mesh } = host
  // A route must not wait for a record that can only come over a route.
  const source = host.needsRoute?.(agent) === true ? undefined : mesh
  const record = fabric.known(agent)?.record ?? stored ?? (await source?.record(agent))
  const sealKey = record && mailKeyOf(record)
  if (record === undefined || sealKey === undefined || !isUsable(record, sealKey)) return undefined
  return { agent, sealKey, group: groupOf(host, agent), run: offerBy(host, agent)?.run }
}

/** A record can name any bytes as its key. One such agent would spoil every path that it is drawn for. */
function isUsable(record: PeerRecord, sealKey: Uint8Array): boolean {
  const verdict = usableKeys.get(record) ?? encapsulateXWing(sealKey, systemRandom) !== undefined
  usableKeys.set(record, verdict)
  return verdict
}

function shuffled<Item>(items: readonly Item[], random: Random): readonly Item[] {
  const bytes = random.fill(new Uint8Array(8 * items.length))
  const view = new DataView(bytes.buffer, bytes.byteOffset)
  const keyed = items.map((item, i) => ({ item, key: view.getBigUint64(8 * i) }))
  return keyed.sort((a, b) => (a.key < b.key ? -1 : 1)).map(({ item }) => item)
}
