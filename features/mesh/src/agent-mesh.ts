// The mesh as a program has it.

import type {
  BroadcastOutcome,
  Handler,
  PeerTarget,
  PublicationHandler,
  Received,
} from '@myelin/fabric'
import type { AgentId, PeerRecord } from '@myelin/identity'
import type { Member, MembershipEvent, RelayOffer } from '@myelin/overlay'
import type { AgentTopology } from './agent-topology.ts'
import type { AnycastOptions } from './anycast.ts'
import type { MeshFindOptions } from './member-search.ts'
import type { MeshSubscribeOptions } from './mesh-gossip.ts'

/** The members of the mesh, and the messages between them (docs/concepts/mesh.md). */
export interface AgentMesh {
  /** What this agent does to hide others, as it announces it. */
  readonly offer: RelayOffer
  /** Which members keep sessions with each other, and how the others are reached. */
  readonly topology: AgentTopology
  /** Whether this agent knows only a part of the members (docs/guides/large-meshes.md). */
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
   * @see docs/guides/anycast.md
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
