// The mean of a round by secure aggregation, of which some members leave after they have shared their
// secrets, and so before they send their vectors.

import { sha256 } from '@myelin/crypto'
import { Cohort } from '@myelin/fixtures/learning/cohort'
import { meanOfSum, quantise, type ValueScale, weightsToBytes } from '@myelin/learning'
import type { RoundUpdates } from './rounds.ts'

/** What an update can change about one weight, as in private rounds. */
const range = 2

/** Combines all updates but the last `dropped`. */
export async function maskedMean(
  { round, before, updates }: RoundUpdates,
  dropped: number,
): Promise<Float32Array> {
  const examplesMax = Math.max(...updates.map(({ examples }) => examples))
  const scale: ValueScale = { range, examplesMax, members: updates.length }
  const terms = {
    id: new Uint8Array(32).fill(round),
    round,
    task: sha256(weightsToBytes(before)),
    values: before.length,
    range,
    examplesMax,
  }
  const cohort = await Cohort.gather(updates.length, terms, `round ${round}`)
  const vectors = updates.map(({ weights, examples }) => {
    const change = weights.map((weight, at) => weight - before[at]!)
    return quantise(change, examples, { scale, random: cohort.random })
  })
  const beforeVector = updates.map((_, place) => place).slice(updates.length - dropped)
  const sum = await cohort.run(vectors, { beforeVector })
  if (typeof sum === 'string') throw new Error(`round ${round + 1} gave no sum: ${sum}`)
  const mean = meanOfSum(sum, updates.length - dropped, scale)
  if (!mean.ok) throw new Error(mean.fault)
  const { change } = mean.value
  return before.map((weight, at) => weight + change[at]!)
}
