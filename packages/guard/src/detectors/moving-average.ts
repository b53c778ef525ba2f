// Learns the usual level of a value, and measures how far a sample is from it: mean and variance
// with exponential forgetting (West 1979, Finch 2009 §9). Extreme samples are limited before they
// are learned (winsorised), so that a single flood cannot shift the level. Pure.

export interface MovingAverageOptions {
  /** The weight of a new sample. */
  readonly alpha: number
  /** The number of samples before there is a result. */
  readonly warmUp: number
  /** The lower limit for the deviation. */
  readonly deviationMin: number
  /** The limit for learning extreme samples, in deviations. */
  readonly learntMax: number
}

/** An average is so many numbers, which begin at 0: mean, variance and the number of samples. */
export const averageNumbers = 3

export class MovingAverage {
  readonly #options: MovingAverageOptions
  readonly #numbers: number[] = new Array(averageNumbers).fill(0)

  constructor(options: MovingAverageOptions) {
    this.#options = options
  }

  get mean(): number {
    return this.#numbers[0] as number
  }

  /**
   * Returns the signed distance from the mean in deviations, or undefined during the first samples.
   * Then learns the sample.
   */
  add(sample: number): number | undefined {
    return addToAverage(this.#options, this.#numbers, 0, sample)
  }
}

/** Does the same for an average that begins at `at` in an array, which takes less memory. */
export function addToAverage(
  options: MovingAverageOptions,
  numbers: number[],
  at: number,
  sample: number,
): number | undefined {
  const mean = numbers[at] as number
  const variance = numbers[at + 1] as number
  const samples = numbers[at + 2] as number
  const deviation = Math.max(options.deviationMin, Math.sqrt(variance))
  const isWarm = samples >= options.warmUp
  const far = options.learntMax * deviation
  const difference = isWarm ? Math.min(far, Math.max(-far, sample - mean)) : sample - mean
  // The first samples have equal weight. Otherwise the very first would dominate for long.
  const alpha = Math.max(options.alpha, 1 / (samples + 1))
  numbers[at] = mean + alpha * difference
  numbers[at + 1] = (1 - alpha) * (variance + alpha * difference * difference)
  numbers[at + 2] = samples + 1
  return isWarm ? (sample - mean) / deviation : undefined
}
