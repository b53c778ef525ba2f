// A private training in which the clients share the noise. In each round, every client makes one step on a
// random sample of its images, and adds its part of the noise. With secure aggregation the server sees only the
// sum, in which all of the noise is, so each part can be smaller than if the server saw every update.

import { systemRandom } from '@myelin/base/system'
import { averageWeights } from '@myelin/fixtures/learning/average-weights'
import {
  createNetwork,
  type Dataset,
  evaluate,
  fitInputs,
  loadShard,
  type Network,
  networkFromWeights,
  noiseFor,
  planRound,
  SeededRandom,
  type SwarmPlan,
  trainSteps,
} from '@myelin/learning'

/** How the clients share the noise. */
export interface SharedNoise {
  readonly epsilon: number
  readonly delta: number
  /** The share of its images that a client uses in each round. */
  readonly rate: number
  readonly clip: number
  /** The learning rates of the first and the last round. */
  readonly learningRates: readonly [number, number]
}

/** Measuring takes as long as a round, so it happens after so many of them. */
const roundsPerTest = 25
/** The result is a moving average of the weights, in which much of the noise cancels out. */
const newShare = 0.05

/** Yields the accuracy now and then. The clients are the workers of the plan. */
export async function* sharedNoiseRounds(
  plan: SwarmPlan,
  noise: SharedNoise,
  { data, test }: { readonly data: Dataset; readonly test: Dataset },
): AsyncGenerator<number> {
  const { rate, epsilon, delta, learningRates } = noise
  const { shape, rounds, workers } = plan
  const total = noiseFor({ rate, steps: rounds }, { epsilon, delta })
  const shards = planRound(plan, 0).map((task) => loadShard(task, data))
  const inputs = fitInputs(test, shape)
  let network = createNetwork(shape, new SeededRandom(plan.seed))
  let smooth = network.weights
  for (let round = 0; round < rounds; round += 1) {
    const [first, last] = learningRates
    const learningRate = first * (last / first) ** (round / rounds)
    const updates = shards.map((shard) => {
      const options = { learningRate, clip: noise.clip, noise: total / Math.sqrt(workers) }
      return { weights: oneStep(network, shard, rate, options), examples: 1 }
    })
    network = networkFromWeights(shape, averageWeights(updates))
    const { weights } = network
    smooth = smooth.map((one, at) => one + newShare * (weights[at]! - one))
    if ((round + 1) % roundsPerTest === 0)
      yield evaluate(networkFromWeights(shape, smooth), inputs).accuracy
  }
}

function oneStep(
  { shape, weights }: Network,
  shard: Dataset,
  rate: number,
  { learningRate, clip, noise }: { learningRate: number; clip: number; noise: number },
): Float32Array {
  const network = networkFromWeights(shape, weights.slice())
  const steps = trainSteps(network, shard, {
    epochs: 1,
    batchSize: Math.round(rate * shard.count),
    learningRate,
    momentum: 0,
    random: new SeededRandom(1),
    stepsPerYield: 1,
    privacy: { clip, noise, random: systemRandom },
  })
  // The first call gets it ready, and the second one makes a step.
  steps.next()
  steps.next()
  steps.next(true)
  return network.weights
}
