// How long a replica waits for its cluster.

import { BaseError, type Clock, withDeadline } from '@myelin/base'
import { ConsensusError } from '../errors.ts'

export interface DecisionOptions {
  readonly clock: Clock
  readonly timeoutMs: number
  readonly signal: AbortSignal | undefined
  /** Says that too few members can be reached. */
  readonly message: string
}

/** Settles as the decision does. Rejects with `CONSENSUS_NO_QUORUM` if there is none in time. */
export async function decisionInTime<Value>(
  decision: Promise<Value>,
  { message, ...options }: DecisionOptions,
): Promise<Value> {
  try {
    return await withDeadline(decision, { ...options, what: 'the decision of the cluster' })
  } catch (cause) {
    if (cause instanceof BaseError && cause.code === 'BASE_DEADLINE') throw noQuorum(message)
    throw cause
  }
}

export function noQuorum(message: string): ConsensusError {
  return new ConsensusError('CONSENSUS_NO_QUORUM', message, { kind: 'recoverable' })
}

export function tooLarge(bytesMax: number): ConsensusError {
  const message = `a proposal can have at most ${bytesMax} bytes`
  return new ConsensusError('CONSENSUS_TOO_LARGE', message, { kind: 'usage' })
}

export function refused(): ConsensusError {
  const message = 'the state machine refuses the command; a member can speak only in its own name'
  return new ConsensusError('CONSENSUS_REFUSED', message, { kind: 'usage' })
}
