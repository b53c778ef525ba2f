// The mesh as a program has it, and what else the agent needs of the feature that runs it.

import type { Rate } from '@myelin/base'
import type {
  BroadcastOutcome,
  Fabric,
  Handler,
  MessageOptions,
  PeerTarget,
  Publication,
  PublicationHandler,
  Received,
  ServedTopic,
  SubscribeOptions,
} from '@myelin/fabric'
import type { AgentId, PeerRecord } from '@myelin/identity'
import type {
  Balance,
  Member,
  MembershipEvent,
  PrefixRoute,
  RelayOffer,
  Route,
  Site,
  TopologyShape,
  Verdict,
} from '@myelin/overlay'
import type { RequestOptions } from '@myelin/session'

/** The members of the mesh, and the messages between them (docs/concepts/mesh.md). */
export interface AgentMesh {
  /** What this agent does to hide others, as it announces it. */
  readonly offer: RelayOffer
  /** Which members keep sessions with each other, and how the others are reached. */
  readonly topology: AgentTopology
  /** Whether this agent knows only a part of the members (docs/guides/networks/large-meshes.md). */
  readonly isBounded: boolean
  /**
   * All known members except this agent. Members that have failed or left are listed for a day. A
   * bounded view lists only those that have answered lately.
   */
  members(): Member[]
  member(agent: AgentId): Member | undefined
  /** The living members that this agent may call, or those of them that subscribe to a topic. */
  callable(topic?: string): Member[]
  /**
   * Returns the living members with an id, a name or a topic. A bounded view looks them up, and
   * returns up to 32 that have answered.
   */
  find(options: MeshFindOptions): Promise<Member[]>
  /** Whether a member has announced the topic. */
  subscribes(agent: AgentId, topic: string): boolean
  /**
   * Returns the newest record of a member, signed by it, even if the member is away. Undefined if
   * no member has one.
   */
  record(agent: AgentId): Promise<PeerRecord | undefined>
  /** True if members have something new that supports an agent: its record with a mesh pass, or its certificate. */
  introduce(agent: AgentId): Promise<boolean>
  /** The members with which this agent keeps sessions. Their number grows with the logarithm of the mesh. */
  neighbours(): AgentId[]
  /** Reports each change, until disposed. */
  watch(listener: (event: MembershipEvent) => void): Disposable
  /**
   * Joins the mesh through agents that were found, given as ids, names or multiaddrs that end in
   * `/p2p/<agent id>`. They need not be available yet. Throws `FABRIC_PEER_UNKNOWN` for an invalid
   * one.
   */
  join(found: readonly PeerTarget[]): void
  /** Returns the known members and their states, signed by this agent. `openView` of `myelin/mesh` reads it. */
  view(): Promise<Uint8Array>
  /** Call this when something that this agent announces has changed, such as its addresses. */
  announce(): void
  /**
   * Sends a message to the handlers of its type at all members. Resolves with the number of direct
   * recipients, which forward it.
   */
  broadcast(type: string, payload: unknown): Promise<number>
  /** Sends a message to these agents, each in its own session. Resolves when each has it or cannot receive it. */
  multicast(to: readonly PeerTarget[], type: string, payload: unknown): Promise<BroadcastOutcome>
  /**
   * Sends a message to the subscribers of a topic. Returns the number of members that it was sent
   * to at once. Even after 0, a subscriber that appears within three seconds may get it.
   */
  publish(topic: string, payload: unknown, type?: string): Promise<number>
  /** Subscribes to a topic, until disposed. */
  subscribe(
    topic: string,
    handler: PublicationHandler<never>,
    options?: MeshSubscribeOptions,
  ): Disposable
  /**
   * Sends a request to one subscriber of a topic, and to another if that one cannot take it. Throws
   * `FABRIC_NO_SUBSCRIBER` if none can be reached.
   *
   * @see docs/guides/messages/anycast.md
   */
  anycast(
    topic: string,
    type: string,
    payload: unknown,
    options?: AnycastOptions,
  ): Promise<Received>
  /** The same for a streamed answer, as with `requestStream`. After its first value, no other subscriber is asked. */
  anycastStream(
    topic: string,
    type: string,
    payload: unknown,
    options?: AnycastOptions,
  ): AsyncIterableIterator<Received>
  /** Handles a type, and joins the pool that `anycast` calls under the topic, until disposed. */
  serve<Payload = unknown>(topic: string, type: string, handler: Handler<Payload>): Disposable
}

export interface AgentTopology extends Disposable {
  readonly shape: TopologyShape
  /** All available members, including this agent, each with its neighbours. */
  members(): readonly (Site & { readonly joined: readonly AgentId[] })[]
  /** Returns the neighbour through which an agent is reached at the moment, other than `from`. */
  route(to: AgentId, from?: AgentId): Route | undefined
  /** Returns the routes to all members that can be reached, the shortest first. */
  routes(): ReadonlyMap<AgentId, Route>
  /** Returns the same by hierarchical names. */
  table(): readonly PrefixRoute[]
  /**
   * Returns the neighbour to which the table sends a tunnel to an agent. If that is `from` or one of `avoided`, it
   * returns the best of the others.
   */
  next(to: AgentId, from?: AgentId, avoided?: ReadonlySet<AgentId>): AgentId | undefined
}

/** Give exactly one of `agent`, `name` and `topic`. */
export interface MeshFindOptions {
  /** The id of a member. */
  readonly agent?: string | undefined
  readonly name?: string | undefined
  /** A topic to which the members subscribe, or which they serve. */
  readonly topic?: string | undefined
  readonly signal?: AbortSignal | undefined
}

export interface MeshSubscribeOptions extends SubscribeOptions {
  /** Validates each message before it is handled or forwarded. */
  readonly validate?: (publication: Publication) => Verdict | Promise<Verdict>
  /** Everything on the topic that this agent accepts. */
  readonly rate?: Rate
  /** The message type that this agent serves under the topic. `false` keeps the topic out of the list of services. */
  readonly serves?: string | false
}

/** Options of `anycast`. `timeoutMs` covers all attempts together. */
export interface AnycastOptions extends RequestOptions, MessageOptions {
  /** The default is `nearest`, or `consistent-hash` if there is a key. */
  readonly balance?: Balance | undefined
  /** Calls with the same key go to the same subscriber, from every caller. */
  readonly key?: string | undefined
  /** Lets another subscriber run the call again if the first is lost in the middle of it. */
  readonly isRepeatable?: boolean | undefined
  /** Limits the choice to some subscribers. */
  readonly isFor?: ((agent: AgentId) => boolean) | undefined
}

/** The other programs of this agent, as one member of a pool. */
export interface LocalPool extends Pick<Fabric, 'request' | 'requestStream'> {
  /** Whether one of them subscribes to the topic and handles the type. */
  serves(topic: string, type: string): boolean
}

/** The key of a `LocalPool` in the options of an anycast. It is not published, so no program can set it. */
export const localPool: unique symbol = Symbol('local pool')

/** The mesh as the agent and its features use it. It never reaches the programs of this agent. */
export interface RunningMesh extends AgentMesh {
  /** Undefined with a full view. */
  readonly bounded: MemberLookups | undefined
  /** The topics of this agent for the list of services, each with the type that it serves if that is known. */
  readonly served: readonly ServedTopic[]
  /** Does what `introduce` does for every member. */
  introduceAll(): Promise<void>
  /** The documented members, as functions that need no `this`. */
  toMembers(): AgentMesh
}

/** How an agent with a bounded view finds members that it does not know. */
export interface MemberLookups {
  readonly names: NameLookups
  /** Looks for the addresses and the neighbours of an agent that is being dialled. */
  locate(id: AgentId): Promise<void>
  isLiving(id: AgentId, signal?: AbortSignal): Promise<boolean>
  /** Whether the mesh may have more members, or more subscribers of a topic, than this agent has found. */
  isPartial(topic: string | undefined): boolean
}

/** The known members say nothing about the others, so a name counts only after a lookup. */
export interface NameLookups {
  /** The age of the last lookup in ms; infinite if there was none. */
  ageMs(name: string): number
  /** Looks for the members with this name, and if there is none, for those below it. */
  lookUp(name: string): Promise<void>
  /** False if the last lookup has reached no member. */
  isAnswered(name: string): boolean
  claimants(name: string): Member[]
  /** Whether more members claim the name than a lookup returns. */
  isCrowded(name: string): boolean
}
