/**
 * Where agents are and how they reach each other: discovery, membership, topologies and messages to
 * many.
 */

export { type Balance, balances } from './balances.ts'
export { BoundedMembership } from './bounded/bounded-membership.ts'
export { boundedGossipPeers, type GossipPeers } from './bounded/gossip-peers.ts'
export type { BoundedParts } from './bounded/ports.ts'
export { RevocationSpread } from './bounded/revocation-spread.ts'
export {
  Directory,
  type DiscoveryEvent,
  type FoundAgent,
  type FoundBy,
} from './discovery/directory.ts'
export { decodeDnsSd, encodeAnnouncement, encodeQuestion } from './discovery/dns-sd.ts'
export { type MdnsNetwork, mdns } from './discovery/mdns.ts'
export {
  type Announcement,
  type Discovery,
  type DiscoveryHost,
  type DiscoveryName,
  discoveryNames,
  type Sighting,
} from './discovery/ports.ts'
export { Gossip } from './gossip/gossip.ts'
export type { GossipFault } from './gossip/gossip-fault.ts'
export type {
  Content,
  Delivery,
  GossipOptions,
  GossipParts,
  Verdict,
} from './gossip/ports.ts'
export { Publisher, type PublisherParts } from './gossip/publisher.ts'
export { everybody, everybodyTag, type TopicTag, tagOf, topicId } from './gossip/topic.ts'
export { agentKey, type Key, nameKey, prefixKey, topicKey } from './kademlia/keys.ts'
export type { MemberState } from './member-state.ts'
export { ClaimBook } from './membership/claims.ts'
export { presenceTopicsMax } from './membership/limits.ts'
export { Membership } from './membership/membership.ts'
export type {
  Member,
  MembershipEvent,
  MembershipEventKind,
  MembershipOptions,
  MembershipParts,
} from './membership/ports.ts'
export type { Presence } from './membership/presence.ts'
export { type MembershipView, openView, signView } from './membership/signed-view.ts'
export { nearestFirst } from './nearest.ts'
export type { Position } from './position.ts'
export { decodeOffer, encodeOffer, offerOf, type RelayOffer } from './relay-offer.ts'
export { drawGraph, inOrder } from './topology/graph.ts'
export type { Graph, Site, TopologyShape } from './topology/ports.ts'
export { type PrefixRoute, prefixTable, routeByName } from './topology/prefix-table.ts'
export { type Route, routesOf } from './topology/routes.ts'
export { Turns } from './turns.ts'
