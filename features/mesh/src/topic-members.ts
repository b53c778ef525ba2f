// What gossip needs to know about the members, from a full list or from a bounded view.

import type { Random } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import {
  boundedGossipPeers,
  everybodyTag,
  type GossipParts,
  type GossipPeers,
  type Member,
  type Membership,
  nearestFirst,
  type TopicTag,
  topicKey,
} from '@myelin/overlay'
import { isLiving } from '@myelin/overlay/basics'
import type { BoundedView } from './bounded/bounded-view.ts'

export interface TopicMembers {
  readonly peers: GossipPeers & Pick<GossipParts, 'admits'>
  /** The known living subscribers of a topic that this agent may call. */
  reachable(tag: TopicTag): Member[]
  subscribes(agent: AgentId, tag: TopicTag): boolean
  /** Looks for the subscribers. Undefined if the known ones will do. */
  prepare(tag: TopicTag): Promise<void> | undefined
  /** Whether the topic has more subscribers than this agent can know. */
  isPartial(tag: TopicTag): boolean
}

/** Number of subscribers from which the mesh of a topic is chosen. */
const candidatesMax = 32

export function fullTopicMembers(
  membership: Membership,
  canCall: (agent: AgentId) => boolean,
  random: Random,
): TopicMembers {
  const reachable = (tag: TopicTag) => {
    const living = () => membership.members().filter(isLiving)
    const listeners = tag === everybodyTag ? living() : membership.listeners(tag)
    return listeners.filter((member) => canCall(member.agent))
  }
  const nearest = (tag: TopicTag) => nearestFirst(reachable(tag), random).slice(0, candidatesMax)
  return {
    peers: {
      candidates: (tag) =>
        tag === everybodyTag ? membership.neighbours() : nearest(tag).map(idOf),
      reserves: (tag) => reachable(tag).map(idOf),
      admits: (author) => membership.member(author) !== undefined,
    },
    reachable,
    subscribes: (agent, tag) => membership.member(agent)?.topics.includes(tag) === true,
    prepare: () => undefined,
    isPartial: () => false,
  }
}

/** Messages of all authors are forwarded, because this agent cannot know who is a member. */
export function boundedTopicMembers(self: AgentId, view: BoundedView): TopicMembers {
  const { membership } = view
  const { finder } = membership
  const reachable = (tag: TopicTag) =>
    tag === everybodyTag ? membership.members().filter(isLiving) : finder.providers(topicKey(tag))
  return {
    peers: boundedGossipPeers(self, membership),
    reachable,
    subscribes: (agent, tag) =>
      membership.member(agent)?.topics.includes(tag) ?? reachable(tag).map(idOf).includes(agent),
    prepare: (tag) => (tag === everybodyTag ? undefined : view.prepare(topicKey(tag))),
    isPartial: (tag) => finder.isCrowded(topicKey(tag)),
  }
}

function idOf({ agent }: Member): AgentId {
  return agent
}
