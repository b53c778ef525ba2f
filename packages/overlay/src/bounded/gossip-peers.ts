// To whom gossip goes in a bounded view: a broadcast to all neighbours, and a message of a topic to
// some of the subscribers that a lookup has found.

import type { AgentId } from '@myelin/identity'
import type { GossipParts } from '../gossip/ports.ts'
import { everybodyTag, type TopicTag } from '../gossip/topic.ts'
import { topicKey } from '../kademlia/keys.ts'
import type { BoundedMembership } from './bounded-membership.ts'
import { candidatesMax, rotationHeartbeats } from './limits.ts'

export type GossipPeers = Pick<
  GossipParts,
  'candidates' | 'directPeers' | 'reserves' | 'rotationHeartbeats'
>

export function boundedGossipPeers(self: AgentId, membership: BoundedMembership): GossipPeers {
  const salt = digestOf(self, 0)
  // Each member has an order of its own that stays, so it opens few sessions, and no subscriber gets all.
  const rankOf = (agent: AgentId) => digestOf(agent, salt)
  const subscribers = (tag: TopicTag) =>
    membership.finder.providers(topicKey(tag)).map(({ agent }) => agent)
  const choose = (tag: TopicTag) => {
    const byRank = (one: AgentId, other: AgentId) => rankOf(one) - rankOf(other)
    const confirmed = membership.finder.confirmed(topicKey(tag)).sort(byRank)
    // A publisher reports its recipients. A subscriber has to meet others, or a split would never heal.
    if (!membership.subscribes(tag)) return confirmed.slice(0, candidatesMax)
    const all = [...confirmed.slice(0, candidatesMax / 2), ...subscribers(tag).sort(byRank)]
    return [...new Set(all)].slice(0, candidatesMax)
  }
  // Gossip asks in each heartbeat.
  const chosen = new Map<TopicTag, readonly AgentId[]>()
  let revision = 0
  const candidates = (tag: TopicTag) => {
    if (tag === everybodyTag) return []
    if (revision !== membership.revision) chosen.clear()
    revision = membership.revision
    if (!chosen.has(tag)) chosen.set(tag, choose(tag))
    return chosen.get(tag) ?? []
  }
  return {
    candidates,
    directPeers: (tag) => (tag === everybodyTag ? membership.neighbours() : []),
    reserves: (tag) => (tag === everybodyTag ? membership.servers() : subscribers(tag)),
    rotationHeartbeats,
  }
}

/** FNV-1a of the end of an id, which is uniform. */
function digestOf(agent: AgentId, salt: number): number {
  let digest = salt
  for (let at = agent.length - 8; at < agent.length; at += 1)
    digest = Math.imul(digest ^ agent.charCodeAt(at), 0x01000193)
  return digest
}
