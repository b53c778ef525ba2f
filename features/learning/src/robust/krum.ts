// Krum (Blanchard et al. 2017, "Machine Learning with Adversaries", section 4). The score of an update is
// the sum of its squared distances to the nearest others. Updates that lie cannot be near each other and
// near the honest ones at the same time, unless they do no harm.

/** Returns the places of the vectors, from the best score to the worst. */
export function rankByKrum(vectors: readonly ArrayLike<number>[], outliers: number): number[] {
  const near = Math.max(1, vectors.length - outliers - 2)
  const distances = vectors.map(() => new Float64Array(vectors.length))
  for (let a = 0; a < vectors.length; a += 1) {
    for (let b = 0; b < a; b += 1) {
      const squares = squaredDistance(vectors[a]!, vectors[b]!)
      distances[a]![b] = squares
      distances[b]![a] = squares
    }
  }
  const scores = distances.map((row, self) => {
    const others = row.filter((_, other) => other !== self).sort()
    return others.subarray(0, near).reduce((sum, one) => sum + one, 0)
  })
  return vectors.map((_, at) => at).sort((a, b) => scores[a]! - scores[b]!)
}

function squaredDistance(a: ArrayLike<number>, b: ArrayLike<number>): number {
  let squares = 0
  for (let at = 0; at < a.length; at += 1) squares += (a[at]! - b[at]!) ** 2
  return squares
}
