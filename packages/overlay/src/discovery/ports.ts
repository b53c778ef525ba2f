// How agents find each other. All discovery methods have the same interface, so that they can be
// combined and switched on and off.
//
// An agent that was found is not trusted for that reason. A sighting only says where an agent may
// be. The session proves its identity, and admission decides about it. Members of a mesh prove this
// with the pass in their peer record.

import type { AgentId, PeerRecord } from '@myelin/identity'

/** The discovery methods, with the names of the setting `discovery.use`. */
export const discoveryNames = ['static', 'mdns', 'dht', 'gossip', 'bootstrap'] as const
/**
 * The name of a discovery method. Introductions need no setting, because an agent agrees to them
 * when it joins a swarm with a token.
 */
export type DiscoveryName = (typeof discoveryNames)[number] | 'introduction'

/** What an agent publishes about itself. */
export interface Announcement {
  readonly agent: AgentId
  /** Multiaddrs without `/p2p/`. */
  readonly addresses: readonly string[]
  /**
   * The peer record, signed by the agent, with its mesh pass. Newer ones have a higher sequence
   * number.
   */
  readonly record: PeerRecord
  /**
   * Tells members of the mesh, and no other agents, that this agent is one of them. It is used if
   * there is no room for the record.
   */
  readonly mark?: Uint8Array | undefined
}

/** What was received about another agent. Only the record is authenticated. */
export interface Sighting {
  readonly agent: AgentId
  readonly addresses: readonly string[]
  /** Undefined if the method has no room for it. The session will bring it. */
  readonly record?: PeerRecord | undefined
  readonly mark?: Uint8Array | undefined
  /** How long the sighting is valid. Without another one, the agent then counts as gone. */
  readonly lifetimeMs: number
}

/** What a discovery method needs from the agent. */
export interface DiscoveryHost {
  /**
   * Returns the current announcement. Call it for each one, because addresses and record change.
   */
  announcement(): Announcement
  /**
   * 32 bytes under which the mesh meets in a public table, such as a DHT: announce and search
   * there. Undefined if this agent belongs to no mesh; then you can only search for agents by their
   * id.
   */
  readonly rendezvous?: Uint8Array | undefined
  /** Call this when an agent was seen. */
  seen(sighting: Sighting): void
  /** Call this after a goodbye of the agent. It may have been forged. */
  gone(agent: AgentId): void
  /**
   * Call this when the method starts to work, or with the reason when it stops. People see it once
   * for each change.
   */
  state(problem: string | undefined): void
}

/**
 * A discovery method. It announces this agent and looks for others until it is disposed, and then
 * says goodbye if possible.
 */
export interface Discovery {
  readonly name: DiscoveryName
  /**
   * Rejects only if the configuration can never work. Other problems are reported to `state`, and
   * it keeps trying.
   */
  start(host: DiscoveryHost): Promise<AsyncDisposable>
}
