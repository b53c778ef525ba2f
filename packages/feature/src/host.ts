// What an agent gives each of its features. A feature that needs more declares that as its `core`, and `node` provides it.

import type { Clock, Logger, Metrics, Random, Store } from '@myelin/base'
import type { Fabric, Handler } from '@myelin/fabric'
import type { Gate, Guard, PeerDecision } from '@myelin/guard'
import type { AgentId, AgentKeys, ProvidedAgentKeys, TrustStore } from '@myelin/identity'
import type { StreamTransport } from '@myelin/transport'
import type { HealthLine } from './duties.ts'

/** Where the agent keeps its state. */
export interface FeatureHome {
  /** The folder. Undefined if the agent lives in memory. */
  readonly path: string | undefined
  /** Small files that are replaced in one step, in the folder or in memory. */
  readonly store: Store
  readonly keys: AgentKeys | ProvidedAgentKeys
  readonly trust: TrustStore
  /** Protects the keys in the home. */
  readonly passphrase: string | undefined
  /** True if the keys have just been created. */
  readonly isNew: boolean
}

/** Decides on agents that have no session, as when others bring their messages. */
export interface FeatureJudge {
  of(agent: AgentId): PeerDecision
  /** Undefined if the agent would get no session. */
  gateOf(agent: AgentId): Gate | undefined
  /** Whether the agent is blocked, or its certificate revoked. */
  isShut(agent: AgentId): boolean
  /** Whether the agent is refused for want of a certificate or key that a session could show. */
  awaitsSession(agent: AgentId): boolean
}

export interface FeatureHost<Settings = object, Core = object> {
  /** Sends, requests, streams and mail of the agent. */
  readonly fabric: Fabric
  readonly home: FeatureHome
  /** The configuration of the agent, typed as the settings that the feature declares. */
  readonly settings: Settings
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly metrics: Metrics
  readonly judge: FeatureJudge
  /** The rules in force, and the peers that are restricted. */
  readonly guard: Guard
  /** Further parts of the agent, for the built-in features. They can change with any version. */
  readonly core: Core
  /** Handles one of the feature's `messageTypes`. Call it in `open`; messages wait until that has returned. */
  handle<Payload = unknown>(type: string, handler: Handler<Payload>): void
}

/** What the transport of an isolated agent needs of the agent, to call others that are isolated. */
export interface IsolatedCalls {
  /** Returns the key with which the agent may call a private one. */
  callerKeyOf(agent: AgentId): Uint8Array | undefined
  /** Called when the session with a peer should move to other routes. */
  worn(agent: AgentId): void
}

/** What shuts an agent in, so that it has one transport and no other (docs/guides/hiding/onion-services.md). */
export interface Isolation {
  /** Returns the only transport of the agent. */
  transport(caller: IsolatedCalls): StreamTransport
  /** The roles of all who call it. */
  readonly roles: readonly string[]
  /** What only its host knows: whether it can be reached, and among how many members it hides. */
  health?(): readonly HealthLine[]
}
