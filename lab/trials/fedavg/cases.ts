// The trainings that `npm run lab -- fedavg` compares. They follow McMahan et al. 2017, "Communication-Efficient
// Learning of Deep Networks from Decentralized Data": 100 clients with 600 images each, of which ten take
// part in a round (C = 0.1), go through their images once (E = 1) and make steps of ten images (B = 10).

import { averageWeights } from '@myelin/fixtures/learning/average-weights'
import {
  combineRobustly,
  edgeInputs,
  mnistPlan,
  models,
  type RobustRule,
  ServerOptimiser,
  type SwarmPlan,
} from '@myelin/learning'
import { lateClients } from './late-clients.ts'
import { maskedMean } from './masked-sum.ts'
import { type FederatedRun, federatedRounds, type RoundUpdates } from './rounds.ts'
import { type SharedNoise, sharedNoiseRounds } from './shared-noise.ts'

/** One training, and what it should reach. */
export interface Case {
  readonly name: string
  readonly describes: string
  readonly plan: SwarmPlan
  /** Yields the accuracy after rounds. */
  train(plan: SwarmPlan, images: Pick<FederatedRun, 'data' | 'test'>): AsyncGenerator<number>
  /** The rounds to 97 % in table 1 of the paper, for 2NN with C = 0.1 and B = 10. */
  readonly published?: number
}

const clientsPerRound = 10
/** After so many rounds, trainings are compared with each other. */
export const comparedRounds = 60

/** The network that the paper calls 2NN. */
const base: SwarmPlan = {
  ...mnistPlan,
  workers: 100,
  shape: [784, 200, 200, 10],
  batchSize: 10,
  learningRate: 0.2,
  learningRateDecay: 1,
  momentum: 0,
  rounds: 150,
}

/** Two digits for each client. */
const byLabel: SwarmPlan = { ...base, classesPerShard: 2, learningRate: 0.1, rounds: 300 }

/** A tenth of ten members is one, so three of them are the 30 % that leave. */
const dropped = 3
const sharedNoise: SharedNoise = {
  epsilon: 3,
  delta: 1e-5,
  rate: 0.04,
  clip: 4,
  learningRates: [10, 3],
}
const reversedShare = 0.2
const reversedTimes = 5

export const cases: readonly Case[] = [
  {
    name: 'iid',
    describes: 'images evenly mixed',
    published: 87,
    plan: base,
    train: average(mean),
  },
  {
    name: 'by-label',
    describes: 'two digits for each client',
    published: 664,
    plan: { ...byLabel, rounds: 1_000 },
    train: average(mean),
  },
  {
    name: 'scaffold',
    describes: 'two digits for each client, whose gradients are corrected',
    plan: { ...byLabel, strategy: 'scaffold' },
    train: average(mean),
  },
  {
    name: 'fedbuff',
    describes: 'two digits for each client, of which a quarter is ten times slower',
    plan: byLabel,
    train: lateClients,
  },
  {
    name: 'diloco',
    describes: 'images evenly mixed, and clients that make steps of AdamW',
    plan: { ...base, optimiser: 'adamw', learningRate: 0.001 },
    train: (plan, images) => {
      const optimiser = new ServerOptimiser({ strategy: 'diloco' })
      const step = (round: RoundUpdates) => optimiser.step(round.before, mean(round))
      return average(step)(plan, images)
    },
  },
  {
    name: 'convolution',
    describes: 'images evenly mixed, and a network with convolutions',
    plan: { ...base, shape: [784, 10], model: models.convolution, learningRate: 0.05 },
    train: average(mean),
  },
  {
    name: 'private',
    describes: 'secure aggregation, of which 3 of 10 clients leave in each round',
    plan: { ...base, rounds: comparedRounds },
    train: average((round) => maskedMean(round, dropped)),
  },
  {
    name: 'noisy',
    describes: '(3, 1e-5)-differential privacy for each image, with noise that ten clients share',
    plan: { ...base, workers: 10, shape: [edgeInputs, 10], rounds: 300 },
    train: (plan, images) => sharedNoiseRounds(plan, sharedNoise, images),
  },
  reversedCase('reversed-mean'),
  reversedCase('reversed-median', 'median'),
  reversedCase('reversed-multi-krum', 'multi-krum'),
]

function mean({ updates }: RoundUpdates): Float32Array {
  return averageWeights(updates)
}

function average(combine: FederatedRun['combine']): Case['train'] {
  return (plan, images) => federatedRounds({ ...images, plan, clientsPerRound, combine })
}

function reversedCase(name: string, rule?: RobustRule): Case {
  const how = rule === undefined ? 'combined by their mean' : `combined by ${rule}`
  return {
    name,
    describes: `a fifth of the clients reverses its updates ${reversedTimes} times as strongly; ${how}`,
    plan: { ...base, rounds: comparedRounds },
    train: average(({ before, clients, updates }) => {
      const sent = updates.map(({ weights, examples }, at) => {
        if (clients[at]! >= reversedShare * base.workers) return { weights, examples }
        const reversed = weights.map((one, of) => before[of]! - reversedTimes * (one - before[of]!))
        return { weights: reversed, examples }
      })
      if (rule === undefined) return averageWeights(sent)
      return combineRobustly(
        rule,
        sent.map(({ weights }) => weights),
      )
    }),
  }
}
