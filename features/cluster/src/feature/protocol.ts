// The control protocol for clusters. Pure.

import {
  controlTextBytesMax,
  controlTimeoutMsMax,
  type MethodSchemas,
  millisecondsCheck,
  payloadCheck,
} from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { checks } from '@myelin/wire'
import type { AgreedGrants, Departure, Recovery } from '../cluster-options.ts'
import type { ClusterChange } from '../watch/change-feed.ts'

export interface ControlClusterMember {
  readonly agent: AgentId
  /** The name in the trust store, or the agent's own. Empty if neither is known. */
  readonly name: string
  readonly isLeader: boolean
  readonly isVoter: boolean
  /** How many entries it lacks. Only the leader knows that of the others. */
  readonly lag?: number | undefined
  /** False if this agent, or its leader, has not heard it for some seconds. */
  readonly isReachable?: boolean
  /** It says that it is in another cluster. */
  readonly isForeign?: boolean
  /** It has contradicted itself. */
  readonly hasLied?: boolean
}

export interface ControlDecision {
  readonly id: string
  readonly by: string
  readonly topic: string
  /** base64url. */
  readonly value: string
  readonly outcome: 'open' | 'accepted' | 'rejected'
  readonly votesFor: number
  readonly votesAgainst: number
  readonly voters: number
}

export interface ControlOutcome extends ControlDecision {
  readonly level: 'raft' | 'pbft' | 'dag' | 'gossip'
}

export interface ControlCluster {
  /** Tells the cluster from every other one. It comes with the first decision at the latest. */
  readonly id?: string
  readonly tolerates: 'crashes' | 'lies'
  /** The store that keeps everything, if others run it. */
  readonly at?: string
  /** `none` for an agent in no cluster, which can vote on proposals by gossip. */
  readonly role: string
  readonly term: number
  readonly committed: number
  readonly applied: number
  /** The log of this agent was damaged or restored. It does not vote until it has caught up. */
  readonly isRecovering: boolean
  /** Only if it tolerates lies: whether enough members have a version that checks who votes. */
  readonly checksAuthors?: boolean
  /** The cluster has removed this agent. */
  readonly isRemoved?: boolean
  /** The member that has recovered the cluster as a new one. */
  readonly supersededBy?: string
  readonly members: readonly ControlClusterMember[]
  /** Decisions on which this agent can still vote, those by gossip among them. */
  readonly decisions: readonly ControlDecision[]
}

export interface ControlClusterChange extends Omit<ClusterChange, 'value'> {
  /** base64url. */
  readonly value?: string
}

interface Nothing {
  readonly [name: string]: never
}

export interface ClusterMethods {
  /** `members` are ids, names or addresses. Without `isNew`, the agent waits until a cluster adds it. */
  'cluster-start': {
    params: {
      readonly members?: string[]
      readonly isNew: boolean
      /** Who may add an agent that waits. */
      readonly from?: string[]
      /** `crashes` is the default. */
      readonly tolerates?: 'crashes' | 'lies'
      /** The address of a store that others run, which keeps everything. */
      readonly at?: string
      /** Tells the cluster from an earlier one with the same members. */
      readonly name?: string
    }
    result: Nothing
  }
  'cluster-status': { params: Record<never, never>; result: ControlCluster }
  'cluster-add': {
    params: { readonly agent: string; readonly isLearner?: boolean; readonly replace?: string }
    /** `wasMember` is true if it had this part before the call. */
    result: { readonly agent: AgentId; readonly wasMember?: boolean }
  }
  'cluster-remove': {
    params: { readonly agent: string }
    result: { readonly agent: AgentId; readonly wasMember?: boolean }
  }
  'cluster-leave': {
    params: { readonly isForced?: boolean }
    result: Departure & { readonly agent: AgentId }
  }
  'cluster-recover': {
    params: { readonly isForced?: boolean }
    result: Recovery & { readonly agent: AgentId }
  }
  /** The result has the address without its secrets. */
  'cluster-move': { params: { readonly at: string }; result: { readonly at: string } }
  'cluster-transfer': { params: { readonly agent: string }; result: { readonly agent: AgentId } }
  /** With the id of an `agent`, the result has only its row. */
  'cluster-grants': {
    params: { readonly name: string; readonly agent?: string }
    result: AgreedGrants
  }
  'cluster-grant': {
    params: {
      readonly name: string
      readonly action: 'create' | 'grant' | 'withdraw' | 'hand-over'
      readonly agent?: string
      readonly capabilities?: number
    }
    result: { readonly agent: AgentId }
  }
  'cluster-put': {
    /** Without a value, the key is deleted. */
    params: { readonly key: string; readonly value?: string; readonly if?: number }
    result: { readonly isDone: boolean; readonly revision: number }
  }
  'cluster-get': {
    params: { readonly key: string }
    result: { readonly value?: string; readonly revision: number }
  }
  'cluster-list': {
    params: { readonly prefix?: string }
    result: { readonly keys: readonly string[] }
  }
  /**
   * Waits for changes, as `changes` gives them. A connection has one reader: a call with `isNext` goes
   * on with it, and any other begins a new one.
   */
  'cluster-changes': {
    params: {
      readonly prefix?: string
      readonly after?: string
      /** Stands for the empty cursor. */
      readonly isReset?: boolean
      readonly isNext?: boolean
      readonly timeoutMs: number
    }
    result: { readonly changes: readonly ControlClusterChange[] }
  }
  'cluster-propose': {
    params: {
      readonly topic: string
      readonly value: string
      readonly forMs?: number
      /** By default, the protocol of the cluster. */
      readonly level?: 'raft' | 'pbft' | 'dag' | 'gossip'
    }
    result: ControlOutcome
  }
  'cluster-vote': {
    params: { readonly id: string; readonly isFor: boolean }
    result: { readonly isCounted: boolean }
  }
}

const text = checks.text(controlTextBytesMax)
const { count, flag, listOf, oneOf, optional } = checks

export const clusterSchemas: MethodSchemas<ClusterMethods> = {
  'cluster-start': {
    members: optional(listOf(text, 64)),
    isNew: flag,
    from: optional(listOf(text, 64)),
    tolerates: optional(oneOf('crashes', 'lies')),
    at: optional(text),
    name: optional(text),
  },
  'cluster-status': {},
  'cluster-add': { agent: text, isLearner: optional(flag), replace: optional(text) },
  'cluster-leave': { isForced: optional(flag) },
  'cluster-recover': { isForced: optional(flag) },
  'cluster-move': { at: text },
  'cluster-remove': { agent: text },
  'cluster-transfer': { agent: text },
  'cluster-grants': { name: text, agent: optional(text) },
  'cluster-grant': {
    name: text,
    action: oneOf('create', 'grant', 'withdraw', 'hand-over'),
    agent: optional(text),
    capabilities: optional(count),
  },
  'cluster-put': { key: text, value: { ...payloadCheck, isOptional: true }, if: optional(count) },
  'cluster-get': { key: text },
  'cluster-list': { prefix: optional(text) },
  'cluster-changes': {
    prefix: optional(text),
    after: optional(text),
    isReset: optional(flag),
    isNext: optional(flag),
    timeoutMs: millisecondsCheck(controlTimeoutMsMax),
  },
  'cluster-propose': {
    topic: text,
    value: payloadCheck,
    forMs: optional(millisecondsCheck(controlTimeoutMsMax)),
    level: optional(oneOf('raft', 'pbft', 'dag', 'gossip')),
  },
  'cluster-vote': { id: text, isFor: flag },
}
