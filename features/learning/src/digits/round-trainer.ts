// What each way of training a round of digits needs and gives.

import type { Clock, Result } from '@myelin/base'
import type { Agent, Coordinator } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { TaskAssignment } from '@myelin/wire'
import type { OnTurn, SentUpdate, SwarmEvent } from '../rounds/events.ts'
import type { Roster } from '../rounds/roster.ts'
import type { SwarmPlan } from './plan.ts'

/** What a round needs of the coordinator. */
export interface RoundParts {
  readonly agent: Agent
  readonly coordinator: Coordinator
  readonly roster: Roster
  readonly clock: Clock
  readonly plan: SwarmPlan
  readonly signal: AbortSignal
  readonly tell: (event: SwarmEvent) => void
  readonly onTurn?: OnTurn
  /** Pays for training round `round`, from 0, once more. Resolves to false if the privacy budget is too small. */
  readonly payRepeat: (round: number) => Promise<boolean>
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
