// What a training of your own model needs, reports and gives.

import type { Random } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { CoordinatorParts } from '../coordination/coordinator.ts'
import type { RobustRule } from '../robust/rules.ts'
import type { SwarmEvent, TaskParameters } from '../rounds/events.ts'
import type { Strategy } from '../sessions/server-optimiser.ts'
import type { Model } from './model.ts'
import type { ModelCompression } from './model-compression.ts'

/** The plan of a training whose workers have a model and data of their own. */
export interface ModelPlan {
  /** The number of workers that the first round waits for. */
  readonly workers: number
  /** The number of rounds. */
  readonly rounds: number
  /** Sent to the workers with each task, such as the number of epochs. */
  readonly parameters?: TaskParameters
  /** The fewest updates with which a round counts. With fewer, the training fails. The default is 1. */
  readonly quorum?: number
  /** How long the workers have to train or to evaluate, in ms. By default, that follows from their pace. */
  readonly deadlineMs?: number
  /** Lets workers send their change with fewer bits. It excludes `isPrivate` and `privacy`. */
  readonly compression?: ModelCompression
  /** How updates are combined, if not by their mean. With `isPrivate`, these are the sums of small groups. */
  readonly rule?: RobustRule
  /** What becomes of the mean of a round, if it is not simply the next weights. */
  readonly strategy?: Strategy
  /** An update that claims more examples is refused. By default there is no bound. */
  readonly examplesMax?: number
  /** An update with a larger weight is refused. By default there is no bound. */
  readonly weightMax?: number
  /** Whether the coordinator learns only sums over three workers or more. It excludes both bounds. */
  readonly isPrivate?: boolean
  /** With 32, masked updates after the first round are half as long, and changes have a much lower bound. */
  readonly sumBits?: 32 | 64
  /** With a budget for whole workers, all weigh the same, integers stay as they are, and nothing is measured. */
  readonly privacy?: ModelPrivacy
  /** Lists of names that are one weight. They get their mean after each round with `privacy`, whose noise would part them. */
  readonly ties?: readonly (readonly string[])[]
  /** The names of tensors that stay as they are. No update has them, and they get no noise. */
  readonly frozen?: readonly string[]
  /** How many of the workers train in each round. By default all do. All of them evaluate. */
  readonly sample?: number
  /** The learning rate of the coordinator. The default is that of the strategy, or 1. */
  readonly serverRate?: number
  /** Refuses a plan whose noise is larger than so many times the first weights. The default is 1. */
  readonly noiseRatioMax?: number
  /** Whether the training is refused before round 1 if any worker objects to it. */
  readonly needsAll?: boolean
}

/** (ε, δ)-differential privacy for all data of a worker, or with `examples` for each example. */
export interface ModelPrivacy {
  /** The budget of the whole training. */
  readonly epsilon: number
  /** The default is 1e-5. */
  readonly delta?: number
  /** The norm at which a worker cuts its change off, or with `examples` the gradient of each one. */
  readonly clip: number
  /** The standard deviation of the noise, divided by twice `clip`. `noiseFor` gives the least, with a `rate` of 1. */
  readonly noise: number
  /** Lets the workers train with DP-SGD, which those in Python can. `noise` is then divided by `clip` alone. */
  readonly examples?: {
    /** The chance of each example to be in a step. */
    readonly rate: number
    /** The steps of one round. */
    readonly steps: number
    /** The deviation of the noise on the sums of a measurement, divided by what one example can change. */
    readonly metricNoise: number
  }
}

/** What one worker has reported in a round. */
export interface SiteFigures {
  readonly agent: AgentId
  /** What it calls itself. */
  readonly name: string
  /** What came with its update, if it has given one. */
  readonly trained?: {
    readonly examples: number
    readonly loss?: number
    readonly metrics: Readonly<Record<string, number>>
  }
  /** What it has measured with the new weights, if it has. */
  readonly measured?: {
    readonly examples: number
    readonly metrics: Readonly<Record<string, number>>
  }
}

/** What a round lacks. */
export interface RoundGaps {
  /** How many workers have given no update. */
  readonly updates: number
  /** How many workers have given no measurement, or one that lacks a metric. */
  readonly measurements: number
  /** Why, for each of them that has ever joined. */
  readonly reasons: Readonly<Record<AgentId, string>>
}

/** The result of one round. Round 0 is the measurement before the first one. */
export interface ModelRound {
  readonly round: number
  /** How many workers have contributed. */
  readonly updates: number
  /** What the workers have measured with the new weights, on average: `loss`, `accuracy` or others. */
  readonly metrics: Readonly<Record<string, number>>
  /** The mean of the losses that came with the updates. A training that hides its updates has none. */
  readonly loss?: number
  /** The bytes that the coordinator has sent and received. */
  readonly bytes: number
  /** The messages that the coordinator has sent and received. */
  readonly messages: number
  /** Only in a round that lacks a worker. */
  readonly missing?: RoundGaps
  /** What has been spent of the budget, if there is one. */
  readonly epsilon?: number
  /** The figures of each worker, unless the training is private. Only those of the latest rounds are stored. */
  readonly sites?: readonly SiteFigures[]
}

/** What the coordinator reports to `onEvent`. */
export type ModelEvent =
  | Exclude<SwarmEvent, { readonly kind: 'round-finished' }>
  | ({ readonly kind: 'model-measured' } & ModelRound)
  /** Something about the plan or a worker that the user should know at once. */
  | { readonly kind: 'warning'; readonly text: string }
  /** A round still waits for this worker. */
  | { readonly kind: 'worker-silent'; readonly worker: AgentId; readonly seconds: number }
  /** So much of a file has gone down to a worker, or come up from it. Short transfers are not reported. */
  | {
      readonly kind: 'transfer'
      readonly worker: AgentId
      readonly direction: 'down' | 'up'
      readonly bytes: number
      readonly total: number
    }
  /** Most changes of a worker are too small for the type of this tensor, and are lost. It is said once. */
  | { readonly kind: 'changes-lost'; readonly tensor: string; readonly type: string }

/** The result of a training. */
export interface ModelOutcome {
  readonly model: Model
  readonly rounds: readonly ModelRound[]
  /** How many updates were refused. */
  readonly rejected: number
}

/** Options of `runModelCoordinator`. */
export interface ModelCoordinatorOptions extends CoordinatorParts {
  /** Names each secure aggregation. A private training needs it. */
  readonly random?: Random
  readonly plan: ModelPlan
  /** The weights from which the training begins. */
  readonly model: Model
  /** How long the training waits for a further worker once one is there, in ms. The default is a minute. */
  readonly gatherMs?: number
  /** Where large updates lie until their round ends. The default is the system's temporary folder. */
  readonly folder?: string
  /** Gives the values that the tasks of a round carry, such as a learning rate. Round 0 has those of round 1. */
  readonly valuesFor?: (
    round: number,
    earlier: readonly ModelRound[],
  ) => TaskParameters | Promise<TaskParameters>
  /** Called when a round is stored. The training waits for it, and until then `weights` gives those of that round. */
  readonly onRound?: (result: ModelRound, weights: () => Model) => void | Promise<void>
  /** Called for each event of the training. */
  readonly onEvent?: (event: ModelEvent) => void
}
