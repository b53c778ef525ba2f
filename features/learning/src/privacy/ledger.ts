// A privacy budget, and what has been spent of it. Each use of the data is entered before it happens,
// and refused if the sum would exceed the budget. Two ways of accounting both give a bound, and the
// smaller one counts.

import { err, ok, type Result } from '@myelin/base'
import { demand } from '../errors.ts'
import { lossKindsMax } from '../limits.ts'
import { epsilonOfLosses } from './loss-distribution.ts'
import { epsilonOf, type GaussianSteps, renyiDivergences, renyiOrders } from './renyi.ts'
import { type SkellamSteps, skellamDivergence } from './skellam.ts'

/** The most that may become known about one example: (ε, δ)-differential privacy. */
export interface PrivacyBudget {
  readonly epsilon: number
  readonly delta: number
}

/** Something that was done to the data, with noise of one of two kinds. */
export type PrivacyUse = GaussianSteps | SkellamSteps

/** All uses so far, with their divergences at each order. */
interface Account {
  readonly uses: readonly PrivacyUse[]
  readonly divergences: Float64Array
}

/** Keeps the account of one data set. */
export class PrivacyLedger {
  readonly budget: PrivacyBudget
  #account: Account = { uses: [], divergences: new Float64Array(renyiOrders.length) }
  #spent = 0

  constructor(budget: PrivacyBudget) {
    const { epsilon, delta } = budget
    demand(epsilon > 0, 'LEARNING_OPTION_INVALID', `epsilon is ${epsilon}; use a number above 0`)
    const isDelta = delta > 0 && delta < 1
    demand(isDelta, 'LEARNING_OPTION_INVALID', `delta is ${delta}; use a number between 0 and 1`)
    this.budget = budget
  }

  /** What has been spent so far, as ε for the δ of the budget. */
  get spent(): number {
    return this.#spent
  }

  /** Everything that has been entered. Equal uses are one, with the sum of their steps. */
  get uses(): readonly PrivacyUse[] {
    return this.#account.uses
  }

  /** Enters uses that have happened, also beyond the budget. */
  charge(use: PrivacyUse, ...more: readonly PrivacyUse[]): void {
    this.#account = [use, ...more].reduce(entered, this.#account)
    this.#spent = epsilonSpent(this.#account, this.budget.delta)
  }

  /** Enters a use and returns what is spent with it, or refuses it and enters nothing. */
  spend(use: PrivacyUse): Result<number, 'privacy_budget_exceeded'> {
    const account = entered(this.#account, use)
    const spent = epsilonSpent(account, this.budget.delta)
    if (!(spent <= this.budget.epsilon)) return err('privacy_budget_exceeded')
    this.#account = account
    this.#spent = spent
    return ok(spent)
  }
}

function entered({ uses, divergences }: Account, use: PrivacyUse): Account {
  if (use.steps === 0) return { uses, divergences }
  const cost = isShared(use)
    ? renyiOrders.map((order) => skellamDivergence(use, order))
    : renyiDivergences(use)
  const { steps, ...kind } = use
  const isPossible = steps >= 0 && use.noise >= 0 && (isShared(use) || use.rate >= 0)
  // What cannot be computed costs everything, and rounding never gives anything back.
  const costAt = (at: number) =>
    isPossible && !Number.isNaN(cost[at]) ? Math.max(0, cost[at]!) : Number.POSITIVE_INFINITY
  const same = uses.find((other) => isSameKind(other, kind))
  const others = uses.filter((other) => other !== same)
  return {
    uses: [...others, { ...use, steps: steps + (same?.steps ?? 0) }],
    divergences: divergences.map((one, at) => one + costAt(at)),
  }
}

function isSameKind(use: PrivacyUse, kind: Omit<PrivacyUse, 'steps'>): boolean {
  const names = new Set([...Object.keys(use), ...Object.keys(kind)])
  names.delete('steps')
  return [...names].every((name) => Reflect.get(use, name) === Reflect.get(kind, name))
}

function isShared(use: PrivacyUse): use is SkellamSteps {
  return 'scale' in use
}

function epsilonSpent({ uses, divergences }: Account, delta: number): number {
  if (!divergences.some((one) => one > 0)) return 0
  const epsilon = epsilonOf(divergences, delta)
  const gaussian = uses.flatMap((use) => (isShared(use) || use.rate === 0 ? [] : [use]))
  // Of Skellam noise, only the divergences are known.
  const isKnown = Number.isFinite(epsilon) && !uses.some(isShared) && uses.length <= lossKindsMax
  const tighter = isKnown ? epsilonOfLosses(gaussian, delta) : epsilon
  return tighter < epsilon ? tighter : epsilon
}

/** How much of the budget may stay unused, as a share of ε. */
const unusedShare = 1e-4
const noiseMax = 2 ** 20
const searchStepsMax = 20

/** Returns the least noise with which all of this fits into the budget. */
export function noiseFor(
  use: Omit<GaussianSteps, 'noise'> | Omit<SkellamSteps, 'noise'>,
  budget: PrivacyBudget,
): number {
  return noiseBeside([], use, budget)
}

/** The same where other uses share the budget. */
export function noiseBeside(
  others: readonly PrivacyUse[],
  use: Parameters<typeof noiseFor>[0],
  budget: PrivacyBudget,
): number {
  const { epsilon, delta } = new PrivacyLedger(budget).budget
  const nothing: Account = { uses: [], divergences: new Float64Array(renyiOrders.length) }
  const before = others.reduce(entered, nothing)
  const accountOf = (noise: number) => entered(before, { ...use, noise } as PrivacyUse)
  // The divergences are quickly computed, and give enough noise to begin with.
  const enough = leastNoise((noise) => epsilonOf(accountOf(noise).divergences, delta) <= epsilon)
  let noise = enough
  let spent = epsilonSpent(accountOf(noise), delta)
  // In a small range, ε is a power of the noise.
  let power = 1
  for (let step = 0; step < searchStepsMax && spent > 0; step += 1) {
    if (spent <= epsilon && spent > (1 - unusedShare) * epsilon) return noise
    const next = noise * (spent / ((1 - unusedShare / 2) * epsilon)) ** (1 / power)
    const spentNext = epsilonSpent(accountOf(next), delta)
    power = Math.log(spent / spentNext) / Math.log(next / noise)
    noise = next
    spent = spentNext
  }
  return enough
}

function leastNoise(fits: (noise: number) => boolean): number {
  let high = 1
  while (!fits(high)) {
    high *= 2
    demand(high < noiseMax, 'LEARNING_OPTION_INVALID', 'no noise is enough for this budget')
  }
  let low = high === 1 ? 0 : high / 2
  while (high - low > unusedShare * high) {
    const middle = (low + high) / 2
    if (fits(middle)) high = middle
    else low = middle
  }
  return high
}
