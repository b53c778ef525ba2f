// The privacy loss of Gaussian steps as a distribution (Koskela, Jälkö and Honkela 2020, "Computing Tight
// Differential Privacy Guarantees Using FFT"). The loss is the logarithm of how much likelier a result is
// with an example than without it. Losses of several steps add up, so their distributions are convolved.
// That gives a smaller ε than Rényi divergences, which know only some moments of the loss.
//
// Losses lie on a grid. One between two points is split between both, so that neither of the two
// probabilities of the result changes (Doroshenko et al. 2022, "Connect the Dots"). This never makes ε too
// small. The grid is a ring: it is so long that a loss beyond its ends has hardly any chance, and that
// chance is added to δ.

import { transformFourier } from './fourier.ts'
import { type GaussianSteps, renyiDivergence } from './renyi.ts'

/** The number of points on the grid, a power of two. */
const gridLength = 32_768
/** The chance of a loss beyond each end of the grid, as a share of δ. */
const outsideShare = 1e-4
/** How far the results of a step are looked at, and how closely, in standard deviations. */
const reach = 12
const nodesPerDeviation = 800
/** The error of one step by the rounding of the transform, as a chance. */
const roundingError = 1e-15

/** The moments that bound the losses. */
const orders = [2, 3, 4, 6, 8, 12, 16, 24, 32, 48, 64, 96, 128, 256, 512, 1_024, 2_048, 4_096]

/** Returns ε for `delta` after all of `uses`. */
export function epsilonOfLosses(uses: readonly GaussianSteps[], delta: number): number {
  const outside = outsideShare * delta
  const ends = gridEnds(uses, outside)
  // e^loss has to be a finite number.
  if (!(ends.high - ends.low < 600)) return Number.POSITIVE_INFINITY
  const steps = uses.reduce((sum, use) => sum + use.steps, 0)
  const left = delta - 2 * outside - roundingError * steps
  if (left <= 0) return Number.POSITIVE_INFINITY
  // An example can be added or removed, and neither may say more than ε.
  return Math.max(
    ...[1, -1].map((sign) => {
      const chances = composed(uses, { ...ends, sign })
      return epsilonOfChances(chances, ends, left)
    }),
  )
}

interface Grid {
  /** The loss at the lowest point, which is 0 or less. */
  readonly low: number
  readonly high: number
  readonly width: number
}

/** Chernoff's bound on the sum of the losses, which follows from their Rényi divergences. */
function gridEnds(uses: readonly GaussianSteps[], outside: number): Grid {
  let [low, high] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]
  const rest = -Math.log(outside)
  for (const order of orders) {
    const divergence = uses.reduce(
      (sum, { rate, noise, steps }) => sum + steps * renyiDivergence(rate, noise, order),
      0,
    )
    high = Math.min(high, divergence + rest / (order - 1))
    low = Math.min(low, ((order - 1) * divergence + rest) / order)
  }
  const width = (high + low) / (gridLength - 2)
  const below = Math.ceil(low / width)
  return { low: -below * width, high: (gridLength - 1 - below) * width, width }
}

/** Returns the chance of each loss after all uses. Negative losses lie at the end of the array. */
function composed(
  uses: readonly GaussianSteps[],
  grid: Grid & { readonly sign: number },
): Float64Array {
  const real = new Float64Array(gridLength)
  const imaginary = new Float64Array(gridLength)
  real.fill(1)
  for (const use of uses) {
    const one = { real: lossesOfStep(use, grid), imaginary: new Float64Array(gridLength) }
    transformFourier(one)
    // The chances are real numbers, so the second half of their transform mirrors the first one.
    for (let at = 0; at <= gridLength / 2; at += 1) {
      const a = one.real[at]!
      const b = one.imaginary[at]!
      const size = (a * a + b * b) ** (use.steps / 2)
      const angle = Math.atan2(b, a) * use.steps
      const c = size * Math.cos(angle)
      const d = size * Math.sin(angle)
      const e = real[at]!
      real[at] = e * c - imaginary[at]! * d
      imaginary[at] = e * d + imaginary[at]! * c
    }
  }
  for (let at = 1; at < gridLength / 2; at += 1) {
    real[gridLength - at] = real[at]!
    imaginary[gridLength - at] = -imaginary[at]!
  }
  transformFourier({ real: imaginary, imaginary: real })
  for (let at = 0; at < gridLength; at += 1) real[at] = Math.max(0, real[at]! / gridLength)
  return real
}

/** The chances of the losses of one step if an example is there (`sign` 1) or missing (-1). */
function lossesOfStep(
  { rate, noise }: GaussianSteps,
  { low, high, width, sign }: Grid & { readonly sign: number },
): Float64Array {
  const chances = new Float64Array(gridLength)
  const between = noise / nodesPerDeviation
  const first = -reach * noise
  const count = Math.ceil((1 + 2 * reach * noise) / between)
  const share = between / (noise * Math.sqrt(2 * Math.PI))
  const whole = -Math.expm1(-width)
  for (let node = 0; node <= count; node += 1) {
    const x = first + node * between
    // The example moves the result by 1 if it is in the sample.
    const shift = (2 * x - 1) / (2 * noise * noise)
    const ratio =
      rate === 1
        ? shift
        : shift > 0
          ? shift + Math.log(rate + (1 - rate) * Math.exp(-shift))
          : Math.log1p(rate * Math.expm1(shift))
    const loss = sign * ratio
    const chance = share * Math.exp(-(x * x) / (2 * noise * noise) + (sign > 0 ? ratio : 0))
    const inside = Math.min(high, Math.max(low, loss))
    const point = Math.min(Math.floor(inside / width), Math.round(high / width) - 1)
    const upper = Math.min(1, -Math.expm1(-(inside - point * width)) / whole)
    chances[(point + gridLength) % gridLength]! += chance * (1 - upper)
    chances[(point + 1 + gridLength) % gridLength]! += chance * upper
  }
  return chances
}

/** Finds where the chance of a larger loss, less what ε allows for, is `delta`. */
function epsilonOfChances(chances: Float64Array, { low, width }: Grid, delta: number): number {
  const below = Math.round(-low / width)
  let chance = 0
  let allowed = 0
  for (let point = gridLength - 1 - below; point > 0; point -= 1) {
    const loss = point * width
    // `chance - e^ε * allowed` is δ for each ε from this point to the next one.
    if (chance - Math.exp(loss) * allowed > delta) return Math.log((chance - delta) / allowed)
    chance += chances[point]!
    allowed += chances[point]! * Math.exp(-loss)
  }
  return chance <= delta ? 0 : Math.max(0, Math.log((chance - delta) / allowed))
}
