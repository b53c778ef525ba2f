// What a worker for your own model needs, and what its functions get.

import type { Clock, Logger, Random } from '@myelin/base'
import type { Agent, WorkerAgent } from '@myelin/fabric'
import type { Coordinators } from '../coordination/work.ts'
import type { ReceiptEvent, TaskParameters } from '../rounds/events.ts'
import type { StatementSigner } from '../statement-signer.ts'
import type { Model } from './model.ts'
import type { WorkerDemands } from './worker-demands.ts'

/** What a worker is asked to train or to measure. */
export interface ModelTask {
  readonly round: number
  readonly model: Model
  /** Those of the plan, and the worker's place as `shardIndex` and `shardCount`. */
  readonly parameters: TaskParameters
  /** What the coordinator's program has chosen for this round. */
  readonly values: TaskParameters
  /** Tells the coordinator which share of the task is done, from 0 to 1. */
  progress(share: number): void
}

type Eventual<Value> = Value | Promise<Value>

/** Options of `runModelWorker`. */
export interface ModelWorkerOptions extends WorkerDemands {
  /** With `stream`, weights travel in streams that go on after a lost connection. */
  readonly agent: WorkerAgent & Partial<Pick<Agent, 'id' | 'stream'>>
  /** The agent that coordinates the training, or a list of all that stand by for each other. */
  readonly coordinator: Coordinators
  /** Signs the keys of a secure aggregation. Other workers name this key as their fellow. */
  readonly signer: StatementSigner
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** Stops the worker when it aborts. */
  readonly signal: AbortSignal
  /** How long the coordinator may be away while the worker waits for it, in ms. The default is an hour. */
  readonly patienceMs?: number
  /** With this, the worker checks the receipt of each round that it has trained in, and reports the result. */
  readonly onReceipt?: (event: ReceiptEvent) => void
  /** Returns the trained weights, and the number of examples, which is their weight in the mean, and maybe figures. */
  readonly train: (task: ModelTask) => Eventual<{
    readonly model: Model
    readonly examples: number
    readonly loss?: number
    readonly metrics?: Readonly<Record<string, number>>
  }>
  /** Measures the weights on held-out data. */
  readonly evaluate?: (task: ModelTask) => Eventual<{
    readonly metrics: Readonly<Record<string, number>>
    readonly examples: number
  }>
}
