// The methods for programs at the door that carry values, which are bytes here and not base64url, or
// that last. docs/reference/sdk-methods.md lists them. Pure.

import type { StoredDecision } from '@myelin/consensus'
import { controlTimeoutMsMax, type MethodSchemas, millisecondsCheck } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { type Check, checks } from '@myelin/wire'
import type { ConsensusLevel, Decision } from '../cluster-options.ts'
import type { ClusterChange } from '../watch/change-feed.ts'

interface Keyed {
  readonly key: string
}

interface Written {
  readonly isDone: boolean
  readonly revision: number
}

export interface DoorProposal {
  readonly proposal: number
  readonly value: Uint8Array
  readonly by: AgentId
}

export interface ClusterDoorMethods {
  'door/cluster-member': { params: Record<never, never>; result: { readonly isMember: boolean } }
  'door/cluster-get': {
    params: Keyed & { readonly isLocal?: boolean }
    result: { readonly value?: Uint8Array; readonly revision: number }
  }
  'door/cluster-put': {
    params: Keyed & { readonly value: Uint8Array; readonly if?: number }
    result: Written
  }
  'door/cluster-delete': { params: Keyed & { readonly if?: number }; result: Written }
  'door/cluster-list': {
    params: { readonly prefix?: string }
    result: { readonly keys: readonly string[] }
  }
  'door/cluster-changes': {
    params: { readonly prefix?: string; readonly after?: string }
    result: AsyncIterable<ClusterChange>
  }
  /** Begins when the lock is taken, and fails when it is lost. Its end releases the lock. */
  'door/cluster-lock': {
    params: Keyed & { readonly ttlMs?: number; readonly timeoutMs?: number }
    result: AsyncIterable<{ readonly lock: number; readonly fence: number }>
  }
  /** Answers when the lock is released. `wasHeld` is false if it was lost before. */
  'door/cluster-unlock': {
    params: { readonly lock: number }
    result: { readonly wasHeld: boolean }
  }
  'door/cluster-propose': {
    params: {
      readonly topic: string
      readonly value: Uint8Array
      readonly forMs?: number
      readonly level?: ConsensusLevel
    }
    result: Decision
  }
  'door/cluster-decisions': {
    params: Record<never, never>
    result: AsyncIterable<StoredDecision & { readonly id: string }>
  }
  'door/cluster-judge': { params: { readonly topic: string }; result: AsyncIterable<DoorProposal> }
  /** Without `isFor`, the agent does not vote. */
  'door/cluster-verdict': {
    params: { readonly proposal: number; readonly isFor?: boolean }
    result: object
  }
}

const { count, flag, oneOf, optional } = checks
/** The cluster has limits of its own, and the empty text is a key and a cursor. */
const text: Check<string> = {
  expects: 'a text',
  isOptional: false,
  accepts: (value) => typeof value === 'string',
}
const bytes: Check<Uint8Array> = {
  expects: 'bytes, in JSON as {"$bytes": "…"}',
  isOptional: false,
  accepts: (value) => value instanceof Uint8Array,
}
const time = optional(millisecondsCheck(7 * controlTimeoutMsMax))

export const clusterDoorSchemas: MethodSchemas<ClusterDoorMethods> = {
  'door/cluster-member': {},
  'door/cluster-get': { key: text, isLocal: optional(flag) },
  'door/cluster-put': { key: text, value: bytes, if: optional(count) },
  'door/cluster-delete': { key: text, if: optional(count) },
  'door/cluster-list': { prefix: optional(text) },
  'door/cluster-changes': { prefix: optional(text), after: optional(text) },
  'door/cluster-lock': { key: text, ttlMs: time, timeoutMs: time },
  'door/cluster-unlock': { lock: count },
  'door/cluster-propose': {
    topic: text,
    value: bytes,
    forMs: time,
    level: optional(oneOf('raft', 'pbft', 'dag', 'gossip')),
  },
  'door/cluster-decisions': {},
  'door/cluster-judge': { topic: text },
  'door/cluster-verdict': { proposal: count, isFor: optional(flag) },
}
