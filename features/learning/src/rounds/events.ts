// What the coordinator and the workers of a training report and exchange.

import type { CoordinatorEvent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { StatusUpdate } from '@myelin/wire'

/** Who leads, as one of several coordinators sees it. */
export type LeadershipEvent =
  /** This coordinator leads. `fence` rises with each change of the leader. */
  | { readonly kind: 'leading'; readonly fence: number }
  /** Another one leads, or will. */
  | { readonly kind: 'standing-by' }

/** What the coordinator reports to `onEvent`. */
export type SwarmEvent =
  | CoordinatorEvent
  | LeadershipEvent
  | { readonly kind: 'resumed'; readonly round: number }
  | { readonly kind: 'waiting'; readonly workers: number; readonly wanted: number }
  | {
      readonly kind: 'round-started'
      readonly round: number
      readonly rounds: number
      /** How much may be known about one example after this round, in a training with a privacy budget. */
      readonly epsilon?: number
    }
  | { readonly kind: 'status'; readonly worker: AgentId; readonly status: StatusUpdate }
  | {
      readonly kind: 'update-accepted'
      readonly worker: AgentId
      readonly round: number
      readonly taskId: string
    }
  | {
      readonly kind: 'update-rejected'
      readonly worker: AgentId
      readonly taskId: string
      readonly reason: string
      /** The reason in words, for your own model. */
      readonly detail?: string
    }
  /** A worker has left a private round at this step. The others go on without it. */
  | {
      readonly kind: 'member-dropped'
      readonly worker: AgentId
      readonly step: string
      readonly reason: string
    }
  /** A private round has failed, and begins again with the workers that are left. */
  | { readonly kind: 'round-repeated'; readonly round: number; readonly reason: string }
  | ({
      readonly kind: 'round-finished'
      readonly updates: number
      /** How much may be known about one example so far, in a training with a privacy budget. */
      readonly epsilon?: number
    } & RoundResult)
  /** The training ends here, since another round would exceed its privacy budget. */
  | { readonly kind: 'budget-spent'; readonly round: number; readonly epsilon: number }

/**
 * Where the work of one worker begins or ends, if no event says so. It is kept apart from the events, which programs
 * read.
 */
export interface Turn {
  readonly worker: AgentId
  readonly is: 'training' | 'computing' | 'summing' | 'done' | 'no result' | 'left out' | 'absent'
  readonly reason?: string | undefined
}

export type OnTurn = ((turn: Turn) => void) | undefined

/** The end of a task. With a reason, it has no result. */
export function turnEnd(worker: AgentId, reason?: string): Turn {
  return { worker, is: reason === undefined ? 'done' : 'no result', reason }
}

/** What a worker has found in a receipt. */
export type ReceiptEvent =
  /** The coordinator has proved that an update of this worker went into a round. */
  | { readonly kind: 'update-confirmed'; readonly round: number; readonly participants: number }
  /** The coordinator has sent a receipt that proves nothing. */
  | { readonly kind: 'receipt-refused'; readonly reason: string }

/** What the worker reports to `onEvent`. */
export type WorkerEvent =
  | { readonly kind: 'task-started'; readonly taskId: string }
  | {
      readonly kind: 'task-finished'
      readonly taskId: string
      readonly verdict: string
      readonly seconds: number
    }
  | ReceiptEvent
  /** The coordinator has finished its training. It may begin another one. */
  | { readonly kind: 'training-ended' }

/** The result of one round. */
export interface RoundResult {
  /** The number of the round, from 1. */
  readonly round: number
  /** The accuracy on the test set, from 0 to 1. */
  readonly accuracy: number
  /** The bytes that the coordinator has sent and received. */
  readonly bytes: number
  /** The messages that the coordinator has sent and received. */
  readonly messages: number
}

/** An update that went into a round. */
export interface SentUpdate {
  readonly worker: AgentId
  readonly commitment: Uint8Array
}

/** A task in the form in which a message carries it. */
export type TaskParameters = Record<string, number | string | boolean>
