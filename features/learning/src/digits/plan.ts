// Describes a whole swarm training in one value: the data, the number of workers and rounds, and
// the rates. The coordinator derives from it the first weights, the tasks of each round and the
// test set. A worker needs only its task.

import type { Compression } from '../compression/compressions.ts'
import type { Dataset } from '../dataset.ts'
import { demand } from '../errors.ts'
import type { OptimiserName } from '../models/optimiser.ts'
import { createNetwork, type Network, type NetworkShape, parameterCount } from '../network.ts'
import type { ExamplePrivacy } from '../privacy/example-privacy.ts'
import type { PrivacyBudget, PrivacyUse } from '../privacy/ledger.ts'
import type { GaussianSteps } from '../privacy/renyi.ts'
import { sumCost } from '../privacy/summed-gradients.ts'
import { treeLevels } from '../privacy/tree-noise.ts'
import type { RobustRule } from '../robust/rules.ts'
import { SeededRandom } from '../seeded-random.ts'
import type { Strategy } from '../sessions/server-optimiser.ts'
import { generateDigits } from './digits.ts'
import { fitInputs } from './edges.ts'
import type { TaskSource, TrainingTask } from './task.ts'

/** The name of the model in the tasks that the coordinator sends. */
export const swarmModel = 'digits-mlp'

/** The plan of a training. */
export interface SwarmPlan {
  /** Whether the digits are generated or come from files. */
  readonly source: TaskSource
  /** The number of shards, each of which is one task in each round. */
  readonly workers: number
  /** The number of rounds. */
  readonly rounds: number
  /** The number of units in each layer of the network. */
  readonly shape: NetworkShape
  /** The number of training examples of all workers together. */
  readonly examples: number
  /** 0 for evenly mixed shards, else the number of label pieces in each shard. */
  readonly classesPerShard: number
  /** How often a worker goes through its examples in one round. */
  readonly epochs: number
  /** The number of examples in one training step. */
  readonly batchSize: number
  /** The learning rate of round 0. Each later round multiplies it by `learningRateDecay`. */
  readonly learningRate: number
  /** The factor by which the learning rate changes in each round. */
  readonly learningRateDecay: number
  /** The momentum of SGD, from 0 to below 1. */
  readonly momentum: number
  /** The seed of the training data. */
  readonly dataSeed: number
  /** The seed of the generated test data, which must differ from `dataSeed`. */
  readonly testSeed: number
  /** The number of test examples. */
  readonly testExamples: number
  /** The seed of the first weights and of the order of the examples. */
  readonly seed: number
  // A checkpoint belongs to a plan with exactly the same fields, so further ones are optional.
  /** Whether the coordinator learns only the sum of all updates, and no update. */
  readonly isPrivate?: true
  /** How updates are combined, if not by their mean. With `isPrivate`, these are sums of small groups. */
  readonly rule?: RobustRule
  /** What becomes of the mean of a round, if it is not simply the next weights. */
  readonly strategy?: Strategy
  /** Holds the weights of each worker near the global ones (FedProx), with this force. */
  readonly proximal?: number
  /** Whether workers split their updates between two servers, of which neither can read them. */
  readonly hasSecondServer?: true
  /** Hides each example from everybody, the coordinator included. */
  readonly privacy?: PlanPrivacy
  /** How workers compress their updates. The coordinator of a private training cannot read these. */
  readonly compression?: Compression
  /**
   * The layers of the network, such as those in `models`, if it is no multilayer perceptron. `shape` then has the
   * inputs and the outputs only.
   */
  readonly model?: string
  /** How workers change their weights, if not by SGD. */
  readonly optimiser?: OptimiserName
}

/** How a training hides its examples, and how much may become known about one in all rounds. */
export interface PlanPrivacy extends ExamplePrivacy, PrivacyBudget {
  /**
   * Who adds the noise, if not each worker to its own training. Every round is then one step on all examples.
   * `members` share it in private rounds. `coordinator` sees the updates. So does `tree`, with which each example
   * counts in one round of an epoch only.
   */
  readonly noiseBy?: NoiseSource
  /** Whether `clip` follows the gradients. Needs `noiseBy`. */
  readonly isClipAdaptive?: true
}

/** Who adds noise to the sum of all updates. */
export type NoiseSource = 'coordinator' | 'members' | 'tree'

/** Returns the network that round 0 starts from. */
export function firstNetwork(plan: SwarmPlan): Network {
  return createNetwork(plan.shape, new SeededRandom(plan.seed), plan.model)
}

/** Returns the tasks of a round, one for each shard. Rounds count from 0. `clip` replaces that of the plan. */
export function planRound(
  plan: SwarmPlan,
  round: number,
  clip: number | undefined = plan.privacy?.clip,
): TrainingTask[] {
  const { source, shape, examples, classesPerShard, epochs, batchSize, momentum } = plan
  const { dataSeed, seed, workers, proximal, compression, model, optimiser } = plan
  const learningRate = plan.learningRate * plan.learningRateDecay ** round
  return Array.from({ length: workers }, (_, index) => ({
    source,
    dataSeed,
    examples,
    classesPerShard,
    shard: { index, count: workers },
    shape,
    round,
    epochs,
    batchSize,
    learningRate,
    momentum,
    // The first weights come from stream 0 of `seed`, which round 0 of shard 0 would use again.
    seed: seed + 1,
    ...(proximal !== undefined && { proximal }),
    ...hidingOf(plan, round, clip),
    ...(compression && { compression }),
    ...(model !== undefined && { model }),
    ...(optimiser && { optimiser }),
    ...(plan.strategy === 'scaffold' && { hasCorrection: true as const }),
  }))
}

/** How far a task moves the weights for a gradient of 1: its steps times their learning rate. */
export function paceOf(task: TrainingTask): number {
  const { examples, shard, batchSize, epochs, learningRate, momentum } = task
  const steps = epochs * Math.ceil(examples / shard.count / batchSize)
  return (steps * learningRate) / (1 - momentum)
}

function hidingOf(
  { privacy, rounds, epochs }: SwarmPlan,
  round: number,
  clip = 1,
): Pick<TrainingTask, 'gradient' | 'privacy'> {
  if (privacy === undefined) return {}
  const { noise, noiseBy } = privacy
  if (noiseBy === undefined) return { privacy: { clip, noise } }
  const count = roundsOfTree(rounds, epochs)
  return {
    gradient: {
      clip,
      noise: noiseBy === 'members' ? noise : 0,
      ...(noiseBy === 'tree' && { part: { index: round % count, count } }),
    },
  }
}

/** In so many rounds, all examples count once. */
export function roundsOfTree(rounds: number, epochs: number): number {
  return Math.ceil(rounds / epochs)
}

/** What the first `rounds` rounds of a training with a privacy budget do to each example. */
export function privacyUse(
  plan: Omit<SwarmPlan, 'privacy'> & { readonly privacy: Pick<PlanPrivacy, 'noise' | 'noiseBy'> },
  rounds: number,
): PrivacyUse {
  const { noise, noiseBy } = plan.privacy
  if (noiseBy === undefined) {
    const { rate, steps } = roundCost(plan)
    return { rate, steps: rounds * steps, noise }
  }
  if (noiseBy === 'members')
    return {
      ...sumCost(parameterCount(plan.shape, plan.model), plan.examples),
      steps: rounds,
      noise,
    }
  if (noiseBy === 'coordinator') return { rate: 1, steps: rounds, noise }
  const count = roundsOfTree(plan.rounds, plan.epochs)
  // Each node above an example tells as much about it as one step.
  return { rate: 1, steps: Math.ceil(rounds / count) * treeLevels(count), noise }
}

/** What one round does to each example, for the account of a private training. */
export function roundCost(plan: Omit<SwarmPlan, 'privacy'>): Omit<GaussianSteps, 'noise'> {
  // The examples of the smallest shard are sampled most often.
  const examples = Math.floor(plan.examples / plan.workers)
  const batchSize = Math.min(plan.batchSize, examples)
  const isEven = plan.examples % (plan.workers * Math.max(1, plan.classesPerShard)) === 0
  const largest = isEven ? examples : examples + 1
  return { rate: batchSize / examples, steps: plan.epochs * Math.ceil(largest / batchSize) }
}

/** Generates digits that no worker trains on, to measure the global network with. */
export function testDigits(plan: SwarmPlan): Dataset {
  demand(
    plan.testSeed !== plan.dataSeed,
    'LEARNING_OPTION_INVALID',
    'testSeed equals dataSeed, so the test would use the training digits; change one of them',
  )
  return fitInputs(generateDigits({ seed: plan.testSeed, count: plan.testExamples }), plan.shape)
}
