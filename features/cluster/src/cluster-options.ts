// What programs pass to `agent.cluster`, and what they get back.

import type { StoredDecision } from '@myelin/consensus'
import type { Tolerance } from '@myelin/engines/replicas'
import type { AgentId } from '@myelin/identity'

export interface StartOptions {
  /** `crashes` is the default. `byzantine` and `lies` mean the same, and the status says `lies`. */
  readonly tolerates?: Tolerance | 'byzantine' | undefined
  /**
   * The address of a store that others run, which keeps everything instead of the members:
   * `etcd://host:2379`, `nats://host:4222` or, for tests in one process, `memory://name`.
   */
  readonly at?: string | undefined
  /**
   * For an agent that waits to be added: members of the cluster that it wants to join. It follows
   * them, and the leader that they name. Without it, the agent joins only if it finds no second
   * cluster among its peers.
   */
  readonly from?: readonly AgentId[] | undefined
  /** Tells the cluster from an earlier one with the same members. All founders pass the same. */
  readonly name?: string | undefined
}

export interface ForceOptions {
  /** Goes ahead without the other members. */
  readonly isForced?: boolean | undefined
}

export interface Departure {
  /** False if the others still count this agent. */
  readonly isRemoved: boolean
  /** The folder with the old state, unless that was deleted. */
  readonly keptAt?: string
}

export interface Recovery {
  /** The last entry of the old log that this agent had. Later ones are lost. */
  readonly entries: number
  /** The members that the new cluster lacks. */
  readonly others: readonly AgentId[]
  /** The new cluster tolerates only crashes. */
  readonly hasToleratedLies: boolean
  /** The folder with the old log. */
  readonly keptAt?: string
}

/**
 * What a lock does about the changes that earlier holders have made in vaults. With `required`, it waits
 * for them, and if they do not come, writes to that vault fail until the lock is released. With
 * `best-effort`, it waits too, and the writes go ahead. With `none`, it neither waits nor hands anything on.
 */
export type CatchUp = 'required' | 'best-effort' | 'none'

export interface LockOptions {
  /** Whether this agent's vaults catch up with earlier holders first. The default is `required`. */
  readonly catchUp?: CatchUp | undefined
  /** How long the lock stays taken if this agent disappears. The default is 10 s. */
  readonly ttlMs?: number | undefined
  /** Ends the wait. */
  readonly signal?: AbortSignal
}

/**
 * How firm a decision is. `raft` and `pbft` are the protocols of a cluster: all members learn the
 * same outcome, with `pbft` even if a few of them lie. `gossip` is best effort: it asks all agents
 * that can be reached, in a cluster or not, and only the proposer knows the outcome. `dag` needs no
 * cluster, but a register of claims: the first proposal on a topic is accepted for good, without a
 * judge, and the members reject all later ones.
 */
export type ConsensusLevel = 'raft' | 'pbft' | 'dag' | 'gossip'

export interface DecideOptions {
  /** How long the agents have to vote. The default is 10 s. */
  readonly timeoutMs?: number | undefined
  /** `agreed` is the default, and means the protocol of the cluster, whichever that is. */
  readonly level?: ConsensusLevel | 'agreed' | undefined
}

export interface Decision extends StoredDecision {
  /** How the decision was made. */
  readonly level: ConsensusLevel
}

export type Judge = (value: Uint8Array, from: AgentId) => boolean | Promise<boolean>

/** A list of grants, as the cluster has agreed on it. */
export interface AgreedGrants {
  /** The identity of the cluster. */
  readonly cluster: string
  readonly owner: string
  readonly grants: readonly { readonly agent: string; readonly capabilities: number }[]
}
