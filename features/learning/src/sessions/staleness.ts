// Asynchronous rounds (Nguyen et al. 2022, "Federated Learning with Buffered Asynchronous Aggregation"): an update counts
// even if the weights have changed since its worker began, but less.

/** Updates that began so many rounds ago, or earlier, do not count. */
export const staleRoundsMax = 10

/**
 * Returns the weights as if the worker had begun with `now`. `staleness` is the number of rounds since it began with
 * `before`.
 */
export function renewWeights(
  weights: Float32Array,
  { before, now, staleness }: { before: Float32Array; now: Float32Array; staleness: number },
): Float32Array {
  if (staleness === 0) return weights
  const share = 1 / Math.sqrt(1 + staleness)
  return weights.map((weight, at) => now[at]! + share * (weight - before[at]!))
}
