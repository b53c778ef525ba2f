// Noise in whole numbers that several members add to one sum (Agarwal, Kairouz and Liu 2021, "The Skellam
// Mechanism for Differentially Private Federated Learning"). The difference of two Poisson numbers has this
// distribution. The sum of several such numbers has it too, so it does not matter who adds how much.

/** Whole numbers that are summed `steps` times, with Skellam noise in each sum. */
export interface SkellamSteps {
  /** The standard deviation of the noise in a sum, divided by the most that one example can change. */
  readonly noise: number
  readonly steps: number
  /** The most that one example can change before the numbers are rounded, as a norm. */
  readonly scale: number
  /** How many numbers there are. */
  readonly values: number
}

/** Returns the Rényi divergence of all steps at an order above 1 (theorem 3.5, which is for whole orders). */
export function skellamDivergence(
  { noise, steps, scale, values }: SkellamSteps,
  order: number,
): number {
  const whole = Math.ceil(order)
  // Each number may be rounded to the other side because of the example.
  const change = scale + Math.sqrt(values)
  const sum = change * Math.min(Math.sqrt(values), change)
  const variance = (noise * scale) ** 2
  const rest = Math.min(
    ((2 * whole - 1) * change ** 2 + 6 * sum) / (4 * variance ** 2),
    (3 * sum) / (2 * variance),
  )
  return steps * ((whole * change ** 2) / (2 * variance) + rest)
}
