// The confidence interval of a share, after Clopper and Pearson (1934). It covers the true share at least 95 times in 100. Pure.

const tail = 0.025

export function confidenceInterval(right: number, samples: number): { low: number; high: number } {
  return { low: lowerEnd(right, samples), high: 1 - lowerEnd(samples - right, samples) }
}

/** The share with which `right` or more have the chance `tail`. */
function lowerEnd(right: number, samples: number): number {
  if (right === 0) return 0
  let [low, high] = [0, 1]
  for (let step = 0; step < 40; step += 1) {
    const share = (low + high) / 2
    if (chanceOfAtLeast(right, samples, share) < tail) low = share
    else high = share
  }
  return low
}

/** In logarithms, because the terms of thousands of samples are below the smallest float. */
function chanceOfAtLeast(right: number, samples: number, share: number): number {
  let [sum, logTerm] = [0, samples * Math.log(share)]
  for (let count = samples; count >= right; count -= 1) {
    sum += Math.exp(logTerm)
    logTerm += Math.log((count / (samples - count + 1)) * ((1 - share) / share))
  }
  return sum
}
