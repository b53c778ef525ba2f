// A swarm votes on its learning rate. Each agent tries a proposal on its own data, which it shows to nobody, and is for it if
// its network learns more in one epoch than with the rate before.

import type { NodeAgent } from 'myelin'
import { utf8Decode, utf8Encode } from 'myelin/base'
import {
  createNetwork,
  type Dataset,
  defaultShape,
  evaluate,
  generateDigits,
  SeededRandom,
  trainSteps,
} from 'myelin/learning'

const topic = 'learning-rate'

/** Lets an agent vote. Its data are digits of a seed of its own. */
export function voteOnRates({ cluster }: NodeAgent, seed: number): Disposable {
  const [own, test] = [
    generateDigits({ seed, count: 300 }),
    generateDigits({ seed: 999, count: 200 }),
  ]
  return cluster.judge(topic, async (value) => {
    const before = Number(utf8Decode((await cluster.get(topic))?.value ?? utf8Encode('0')))
    return accuracyWith(Number(utf8Decode(value)), own, test) > accuracyWith(before, own, test)
  })
}

/** Proposes one rate after the other, and stores each that the majority prefers to the one before. */
export async function chooseRate(
  { cluster }: NodeAgent,
  rates: readonly number[],
): Promise<readonly string[]> {
  const outcomes: string[] = []
  for (const rate of rates) {
    const proposal = utf8Encode(String(rate))
    const { outcome, votes } = await cluster.propose(topic, proposal, { timeoutMs: 30_000 })
    const votesFor = Object.values(votes).filter((isFor) => isFor).length
    outcomes.push(`${rate} ${outcome}`)
    console.log(`${rate}: ${outcome}, ${votesFor} of ${Object.keys(votes).length} votes for it`)
    if (outcome === 'accepted') await cluster.put(topic, proposal)
  }
  return outcomes
}

function accuracyWith(learningRate: number, own: Dataset, test: Dataset): number {
  if (!(learningRate > 0)) return 0
  const random = new SeededRandom(1)
  const network = createNetwork(defaultShape, random)
  const options = { epochs: 1, batchSize: 20, learningRate, momentum: 0, random }
  const training = trainSteps(network, own, options)
  while (!training.next().done);
  return evaluate(network, test).accuracy
}
