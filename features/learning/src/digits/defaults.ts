// The training that `myelin swarm` runs by default. Its values were tuned with
// bench/convergence.bench.ts.

import { digitClasses, digitPixels, edgeInputs } from '../limits.ts'
import type { SwarmPlan } from './plan.ts'

/**
 * McMahan's "2NN" has two hidden layers of 200 units. One layer is enough for these digits, and
 * trains faster.
 */
export const defaultShape = [digitPixels, 200, digitClasses] as const

/**
 * The default plan: five workers with 1,600 generated digits each. With so few digits no worker
 * learns the task alone, but the swarm does; the README of the package has the figures.
 */
export const defaultPlan: SwarmPlan = {
  source: 'digits',
  workers: 5,
  rounds: 10,
  shape: defaultShape,
  examples: 8_000,
  classesPerShard: 0,
  epochs: 2,
  batchSize: 32,
  learningRate: 0.1,
  learningRateDecay: 0.9,
  momentum: 0.9,
  dataSeed: 1,
  testSeed: 2,
  testExamples: 2_000,
  seed: 42,
}

/** The same plan for all 60,000 training pictures of MNIST. */
export const mnistPlan: SwarmPlan = {
  ...defaultPlan,
  source: 'idx',
  rounds: 6,
  examples: 60_000,
  epochs: 1,
}

/**
 * What a training with a privacy budget changes. Noise harms a network less the fewer weights it has,
 * so this one has a single layer and gets the edges of the digits, and larger samples.
 */
export const defaultPrivacy = {
  rates: { batchSize: 256, learningRate: 10, learningRateDecay: 0.85, momentum: 0 },
  shape: [edgeInputs, digitClasses],
  clip: 1,
  delta: 1e-5,
} as const

/**
 * What changes further if the noise is added to the sum of all updates (`PlanPrivacy.noiseBy`). Each round is then a
 * single step, so there are more of them. Over all rounds, the learning rate falls to 0.3 of the first one.
 */
export const defaultSummedPrivacy = {
  rounds: 30,
  rates: { batchSize: 256, learningRate: 10, momentum: 0.9 },
  learningRateLast: 0.3,
} as const
