// CUSUM (Page 1954) finds a small lasting shift when no single sample is unusual. It adds up by how
// much samples exceed `slack` deviations, and reports an alarm above `threshold`. With normal
// samples there is a false alarm every (e^(2kb) − 2kb − 1) / 2k² samples on average, b = h + 1.166
// (Siegmund 1985): 2·10⁷ for k = 0.5 and h = 15. Pure.

export interface CumulativeSumOptions {
  readonly slack: number
  readonly threshold: number
}

/**
 * Adds a score in deviations to the sum at `at`, which begins at 0. Returns true for an alarm, and
 * then starts again.
 */
export function addToSum(
  { slack, threshold }: CumulativeSumOptions,
  numbers: number[],
  at: number,
  score: number,
): boolean {
  const sum = Math.max(0, (numbers[at] as number) + score - slack)
  const isAlarm = sum > threshold
  numbers[at] = isAlarm ? 0 : sum
  return isAlarm
}
