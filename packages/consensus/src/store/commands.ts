// The commands of the coordination store, and their results. They are MessagePack in the log.

import {
  type Fields,
  flag,
  given,
  invalidField,
  isRecord,
  listOf,
  optional,
} from '@myelin/base/check'
import { decodeMsgpack, encodeMsgpack } from '@myelin/wire'
import { commandDepthMax } from '../limits.ts'
import type { GrantChange } from './grant-lists.ts'
import { losesMark, number, text, voter } from './store-fields.ts'

/** A lock that must still have this fence. */
export interface RequiredLock {
  readonly key: string
  readonly fence: number
}

interface Fencing {
  /** Only in a request. fenced-writes.ts has the form that it takes in a log. */
  readonly lock?: RequiredLock
  /** What the check of that lock has found. */
  readonly lockState?: StoreResult['lockState']
}

export type StoreCommand = {
  /**
   * The time of the store, in ms, as its sender reckons it. The store has no clock of its own, since
   * all copies have to agree: its time is the latest that it was told, by more members than may lie.
   */
  readonly nowMs: number
} & (
  | (Fencing & {
      readonly op: 'put'
      readonly key: string
      readonly value: Uint8Array
      /** Only if the value still has this revision; 0 stands for a key that does not exist. */
      readonly if?: number
    })
  | (Fencing & { readonly op: 'delete'; readonly key: string; readonly if?: number })
  /** Takes a lock, or keeps it for longer. */
  | {
      readonly op: 'lock'
      readonly key: string
      /** It must not begin with the name of another member and a space, or be that name. */
      readonly owner: string
      readonly ttlMs: number
      /** A shorter time, after which members report the end of the lock. */
      readonly forMs?: number
    }
  | { readonly op: 'unlock'; readonly key: string; readonly owner: string }
  /** Asks all voters for a decision. */
  | {
      readonly op: 'propose'
      readonly id: string
      readonly by: string
      readonly topic: string
      readonly value: Uint8Array
      readonly voters: readonly string[]
      readonly ttlMs: number
    }
  | {
      readonly op: 'vote'
      readonly id: string
      readonly by: string
      readonly isFor: boolean
      /** Only if the proposal has this revision. */
      readonly of?: number
    }
  /** Changes a list of grants. Its result names no owner if the store does not know grants. */
  | ({ readonly op: 'grants'; readonly name: string } & GrantChange)
  /** Lets time pass, so that locks and votes end that nobody else ends. */
  | {
      readonly op: 'time'
      /** The revisions of locks and proposals whose time the sender has seen pass. */
      readonly over?: readonly number[]
      /** Sets the time back to `nowMs` if it is so late that it has stopped. */
      readonly isReset?: boolean
      /** Later fences are above this one. A cluster that went back to its backups has forgotten its last ones. */
      readonly fenceFloor?: number
    }
)

/** A command before it gets the time of its sender. */
export type StoreRequest = StoreCommand extends infer One
  ? One extends StoreCommand
    ? Omit<One, 'nowMs'>
    : never
  : never

export type RequestOf<Op extends StoreCommand['op']> = Extract<StoreRequest, { readonly op: Op }>

export interface StoreResult {
  /** False if a condition did not hold, or the lock belongs to another owner. */
  readonly isDone: boolean
  /** The revision of the value, or the fencing number of the lock. */
  readonly revision: number
  /** Who holds the lock, or owns the list of grants. */
  readonly owner?: string | undefined
  /** The id of a proposal, if another member had taken the one that it asked for. */
  readonly id?: string | undefined
  /** The store, or the share of the author, has no room for it. */
  readonly isFull?: true
  /** For a write that requires a lock. If a refusal lacks it, the store could not check the lock. */
  readonly lockState?: 'held' | 'lost' | undefined
}

const commandFields = new Map<unknown, Fields>(
  Object.entries({
    put: { key: text, value: given },
    delete: { key: text },
    lock: { key: text, owner: text, ttlMs: number, forMs: optional(number) },
    unlock: { key: text, owner: text },
    propose: {
      id: text,
      by: text,
      topic: text,
      value: given,
      voters: listOf(voter),
      ttlMs: number,
    },
    vote: { id: text, by: voter, isFor: flag },
    grants: {},
    time: { over: optional(listOf(number)) },
  } satisfies Record<StoreCommand['op'], Fields>),
)

export function encodeCommand(command: StoreCommand): Uint8Array {
  return encodeMsgpack(command)
}

/**
 * Undefined for a malformed command, which all copies refuse alike. One of a later version, whose
 * `op` is unknown, only tells the time; and one without a time tells none.
 */
export function decodeCommand(bytes: Uint8Array): StoreCommand | undefined {
  const decoded = decodeMsgpack(bytes, { depthMax: commandDepthMax })
  if (!decoded.ok || !isRecord(decoded.value)) return undefined
  const command: Record<string, unknown> = decoded.value
  // Members and logs of version 0.1 have to give the same state.
  for (const name of ['key', 'topic'])
    if (losesMark(command[name])) command[name] = command[name].slice(1)
  if (invalidField(commandFields.get(command.op) ?? {}, command) !== undefined) return undefined
  return (number.accepts(command.nowMs) ? command : { ...command, nowMs: 0 }) as StoreCommand
}

export function encodeResult(result: StoreResult): Uint8Array {
  const { isDone, revision, owner, id, isFull, lockState } = result
  const names = { ...(owner !== undefined && { owner }), ...(id !== undefined && { id }) }
  const findings = { ...(isFull && { isFull }), ...(lockState && { lockState }) }
  return encodeMsgpack({ isDone, revision, ...names, ...findings })
}

export function decodeResult(bytes: Uint8Array): StoreResult {
  const decoded = decodeMsgpack(bytes)
  if (decoded.ok) return decoded.value as StoreResult
  return { isDone: false, revision: 0 }
}
