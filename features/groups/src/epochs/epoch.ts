// One epoch of a group as a member knows it, and its name.

import { hexEncode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { ClientState } from 'ts-mls/clientState.js'
import { encodeGroupContext, type GroupContext } from 'ts-mls/groupContext.js'
import type { CommitFacts } from './commit-rules.ts'

/** The name of an epoch: 16 bytes of the hash of its group context, in hexadecimal. */
export type EpochId = string

export interface Epoch {
  readonly id: EpochId
  state: ClientState
  readonly sinceMs: number
  /** Undefined for the first known epoch. */
  readonly origin: Origin | undefined
}

export interface Origin {
  readonly rank: Uint8Array
  readonly hash: Uint8Array
  readonly facts: CommitFacts
}

export function epochOf(state: ClientState, origin: Origin | undefined, sinceMs: number): Epoch {
  // Past epochs are kept completely, and not by the library.
  const own = { ...state, historicalReceiverData: new Map() }
  return { id: epochId(state), state: own, sinceMs, origin }
}

export function epochId({ groupContext, groupActiveState }: ClientState): EpochId {
  const id = contextId(groupContext)
  // A removed member does not learn the name of the next epoch.
  return groupActiveState.kind === 'active' ? id : `${id}-left`
}

export function contextId(groupContext: GroupContext): EpochId {
  return hexEncode(sha256(encodeGroupContext(groupContext)).subarray(0, 16))
}

export function* secretsOf(state: ClientState): Generator<Uint8Array> {
  yield* Object.values(state.keySchedule)
  yield* Object.values(state.privatePath.privateKeys)
  for (const { application, handshake } of state.secretTree) {
    yield application.secret
    yield handshake.secret
  }
}
