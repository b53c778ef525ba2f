// The Rényi differential privacy of the Gaussian mechanism on random samples (Mironov, Talwar and Zhang
// 2019, "Rényi Differential Privacy of the Sampled Gaussian Mechanism", section 3.3), and what it means
// as (ε, δ) (Canonne, Kamath and Steinke 2020, "The Discrete Gaussian for Differential Privacy",
// proposition 12). Sums are kept as logarithms, since their terms are far outside the range of doubles.

import { lnErfc } from './ln-erfc.ts'

/** Something that is done to the data `steps` times. */
export interface GaussianSteps {
  /** The chance of each example to be in the sample of a step, from 0 to 1. */
  readonly rate: number
  /** The standard deviation of the noise, divided by the most that one example can change. */
  readonly noise: number
  readonly steps: number
}

/** The orders at which divergences are computed; the best one counts. */
export const renyiOrders: readonly number[] = [
  ...Array.from({ length: 99 }, (_, index) => 1 + (index + 1) / 10),
  ...Array.from({ length: 52 }, (_, index) => index + 12),
]

/** Less noise hides nothing, and its square would become 0. */
const noiseMin = 1e-100
/** With more noise and below this order, the series for fractions may need a million terms. */
const slowSeries = { noise: 100, order: 4 } as const
const termsMax = 100_000

/** Returns the Rényi divergence at each order, which adds up over everything that is done. */
export function renyiDivergences({ rate, noise, steps }: GaussianSteps): Float64Array {
  return Float64Array.from(renyiOrders, (order) => steps * renyiDivergence(rate, noise, order))
}

/** Returns ε for `delta`, from the sum of the divergences at each order. */
export function epsilonOf(divergences: Float64Array, delta: number): number {
  let best = Number.POSITIVE_INFINITY
  for (const [at, order] of renyiOrders.entries()) {
    const rest = Math.log1p(-1 / order) - (Math.log(delta) + Math.log(order)) / (order - 1)
    best = Math.min(best, divergences[at]! + rest)
  }
  return Math.max(0, best)
}

/** Returns the divergence of one step at an order above 1. */
export function renyiDivergence(rate: number, noise: number, order: number): number {
  if (rate === 0) return 0
  if (!(noise >= noiseMin)) return Number.POSITIVE_INFINITY
  if (rate === 1) return order / (2 * noise * noise)
  if (Number.isInteger(order)) return lnMomentOfInteger(rate, noise, order) / (order - 1)
  const isSlow = noise > slowSeries.noise && order < slowSeries.order
  const lnMoment = isSlow ? Number.NaN : lnMomentOfFraction(rate, noise, order)
  // A divergence grows with its order, so that of the next whole one is a bound.
  return Number.isNaN(lnMoment)
    ? renyiDivergence(rate, noise, Math.ceil(order))
    : lnMoment / (order - 1)
}

/** The binomial sum for whole orders. */
function lnMomentOfInteger(rate: number, noise: number, order: number): number {
  const terms = new SignedSum()
  let lnBinomial = 0
  for (let k = 0; k <= order; k += 1) {
    const chance = k * Math.log(rate) + (order - k) * Math.log1p(-rate)
    terms.add(lnBinomial + chance + (k * k - k) / (2 * noise * noise), 1)
    lnBinomial += Math.log((order - k) / (k + 1))
  }
  return terms.ln()
}

/** Terms below e^-30 no longer change the sum. */
const lnNegligible = -30

/** The series for other orders, whose binomial coefficients change their signs. NaN if it does not end. */
function lnMomentOfFraction(rate: number, noise: number, order: number): number {
  const terms = new SignedSum()
  const middle = noise * noise * Math.log(1 / rate - 1) + 0.5
  const width = Math.SQRT2 * noise
  let binomial = 1
  for (let i = 0; i < termsMax; i += 1) {
    const j = order - i
    const lnBinomial = Math.log(Math.abs(binomial))
    const below = i * Math.log(rate) + j * Math.log1p(-rate) + lnErfc((i - middle) / width)
    const above = j * Math.log(rate) + i * Math.log1p(-rate) + lnErfc((middle - j) / width)
    const lnBelow = lnBinomial + below + (i * i - i) / (2 * noise * noise) - Math.LN2
    const lnAbove = lnBinomial + above + (j * j - j) / (2 * noise * noise) - Math.LN2
    terms.add(lnBelow, Math.sign(binomial))
    terms.add(lnAbove, Math.sign(binomial))
    if (Math.max(lnBelow, lnAbove) < lnNegligible) return terms.ln()
    binomial *= j / (i + 1)
  }
  return Number.NaN
}

/** Adds terms that are given as logarithms with a sign. */
class SignedSum {
  #lnScale = Number.NEGATIVE_INFINITY
  #sum = 0

  add(lnTerm: number, sign: number): void {
    if (lnTerm > this.#lnScale) {
      this.#sum *= Math.exp(this.#lnScale - lnTerm)
      this.#lnScale = lnTerm
    }
    this.#sum += sign * Math.exp(lnTerm - this.#lnScale)
  }

  ln(): number {
    return this.#lnScale + Math.log(this.#sum)
  }
}
