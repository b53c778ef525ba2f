// The interfaces of gossip.

import type { Clock, Random, Rate } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Envelope } from '@myelin/wire'
import type { GossipFault } from './gossip-fault.ts'
import type { MessageId } from './message.ts'
import type { TopicTag } from './topic.ts'

/**
 * The decision of a validator. `reject` counts against the peer that has passed the message on,
 * `ignore` does not. Only accepted messages are passed on.
 */
export type Verdict = 'accept' | 'reject' | 'ignore'

/** A message that was received and verified. */
export interface Delivery {
  readonly id: MessageId
  readonly envelope: Envelope
  /** The agent that has signed it. */
  readonly author: AgentId
  /**
   * The encoded envelope. If it was signed together with others, it contains the signature of the
   * batch.
   */
  readonly encoded: Uint8Array
  /** The peer that has passed it on. */
  readonly by: AgentId
}

/** Handles the messages of a topic. */
export interface Listener {
  /** Called before the message is handled or passed on. */
  readonly validate?: ((delivery: Delivery) => Verdict | Promise<Verdict>) | undefined
  /** Called for each new message of the topic. */
  handle(delivery: Delivery): void
  /** The rate limit of the topic. That of the first listener applies. */
  readonly rate?: Rate | undefined
}

/** Settings of gossip. */
export interface GossipOptions {
  /** How often the connections for each topic are adjusted, in ms; 1,000 by default. */
  readonly heartbeatMs?: number
  /** The heartbeats for which messages are kept, and those for which they are offered. */
  readonly historyLength?: number
  readonly historyGossip?: number
  /**
   * How many peers get each message of a topic at once: the target, the minimum and the maximum.
   */
  readonly meshN?: number
  readonly meshLow?: number
  readonly meshHigh?: number
}

/** The default settings. */
export const gossipDefaults = {
  heartbeatMs: 1000,
  historyLength: 5,
  historyGossip: 3,
  meshN: 6,
  meshLow: 4,
  meshHigh: 12,
} as const satisfies Required<GossipOptions>

/** What a message is about, for the rules of the peers that would get it. */
export interface Content {
  readonly tag: TopicTag
  readonly type: string
}

/** What gossip needs from the agent. */
export interface GossipParts {
  readonly clock: Clock
  readonly random: Random
  readonly options?: GossipOptions | undefined
  /** Returns reachable subscribers of a topic, more than `meshHigh` if there are enough. */
  candidates(tag: TopicTag): readonly AgentId[]
  /** Returns peers that get every message of a topic, without graft or prune (gossipsub's direct peers). */
  directPeers?(tag: TopicTag): readonly AgentId[]
  /** After how many heartbeats one peer of a topic is replaced; 10 by default. */
  readonly rotationHeartbeats?: number | undefined
  /**
   * Lets the heartbeat sleep while no message is kept or awaited, and no topic has a peer or a
   * candidate. You then have to call `wake` when there may be a new candidate.
   */
  readonly sleepsWhenIdle?: boolean | undefined
  /** Whether messages of an author are accepted. By default all are. */
  admits?(author: AgentId): boolean
  /**
   * Returns the name of a peer's network, if it is known. Those beyond the third of one network
   * give way to peers of other networks.
   */
  networkOf?(peer: AgentId): string | undefined
  /** Whether a peer may get a message, or be offered it. By default all may. */
  mayReceive?(peer: AgentId, content: Content): boolean
  /** Returns all reachable subscribers of a topic, to take the place of peers that may not get a message. */
  reserves?(tag: TopicTag): readonly AgentId[]
  /**
   * Sends a message, which may be lost. Opens a session if there is none. `content` is given for
   * messages of authors, so that you can check them again when the peer has shown who it is.
   */
  send(to: AgentId, message: Uint8Array, content?: Content): void
  /**
   * Verifies a signature. The default is `verifyEnvelope`; simulations may replace it to save time.
   */
  verify?(envelope: Envelope): boolean
  /** Does the same in another thread. It is used if many messages arrive at once. */
  verifyApart?(envelope: Envelope): Promise<boolean>
  /** Called if a message was refused after `receive` had returned. */
  refused?(by: AgentId, fault: GossipFault): void
}
