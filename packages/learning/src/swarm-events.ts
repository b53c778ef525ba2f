// What the coordinator of a training reports, and what each way of training a round needs and gives.

import type { Clock, Result } from '@myelin/base'
import type { Agent, Coordinator, CoordinatorEvent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { StatusUpdate, TaskAssignment } from '@myelin/wire'
import type { RoundResult } from './checkpoint.ts'
import type { SwarmPlan } from './plan.ts'
import type { Roster } from './rounds/roster.ts'

/** What the coordinator reports to `onEvent`. */
export type SwarmEvent =
  | CoordinatorEvent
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

/** What the worker reports to `onEvent`. */
export type WorkerEvent =
  | { readonly kind: 'task-started'; readonly taskId: string }
  | {
      readonly kind: 'task-finished'
      readonly taskId: string
      readonly verdict: string
      readonly seconds: number
    }
  /** The coordinator has proved that an update of this worker went into a round. */
  | { readonly kind: 'update-confirmed'; readonly round: number; readonly participants: number }
  /** The coordinator has sent a receipt that proves nothing. */
  | { readonly kind: 'receipt-refused'; readonly reason: string }
  /** The coordinator has finished its training. It may begin another one. */
  | { readonly kind: 'training-ended' }

/** What a round needs of the coordinator. */
export interface RoundParts {
  readonly agent: Agent
  readonly coordinator: Coordinator
  readonly roster: Roster
  readonly clock: Clock
  readonly plan: SwarmPlan
  readonly signal: AbortSignal
  readonly tell: (event: SwarmEvent) => void
  /** Pays for training round `round`, from 0, once more. Resolves to false if the privacy budget is too small. */
  readonly payRepeat: (round: number) => Promise<boolean>
}

/** An update that went into a round. */
export interface SentUpdate {
  readonly worker: AgentId
  readonly commitment: Uint8Array
}

/** The result of a round. */
export interface TrainedRound {
  /** The new weights of the global network. */
  readonly weights: Float32Array
  /** How many workers have contributed. */
  readonly updates: number
  /** What each of them has sent, as its SHA-256. */
  readonly sent: readonly SentUpdate[]
}

/** One way of training with the workers, such as with or without secure aggregation. */
export interface RoundTrainer {
  /** Waits for the workers that an attempt needs. */
  ready?(attempt: number): Promise<void>
  /** Whether a task may leave for this worker. By default, it may. */
  releases?(worker: AgentId, task: TaskAssignment): Promise<boolean> | boolean
  /** Makes one attempt at round `round`, from 0. */
  train(
    round: number,
    weights: Float32Array,
    keepPayment: () => void,
  ): Promise<Result<TrainedRound, string>>
}
