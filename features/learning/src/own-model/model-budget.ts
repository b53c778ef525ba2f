// What the tasks of your own model cost in privacy. The coordinator and each worker count with the same functions.

import { noiseBeside, noiseFor, type PrivacyBudget } from '../privacy/ledger.ts'
import type { GaussianSteps } from '../privacy/renyi.ts'
import type { ModelPrivacy } from './model-events.ts'

/** The δ of a budget for your own model, unless it names another. */
export const modelDelta = 1e-5

/** All measurements alone would cost this share of ε. Losses add up as squares, so the training gets 1 to 2 % more noise. */
const metricShare = 0.2

export type TaskPrivacy = Pick<ModelPrivacy, 'clip' | 'noise' | 'examples'>

/** How many tasks of each kind a worker has ahead. */
export interface TaskCounts {
  readonly rounds: number
  readonly measurements: number
}

export function budgetOf({ epsilon, delta = modelDelta }: Omit<ModelPrivacy, keyof TaskPrivacy>) {
  return { epsilon, delta }
}

/** Whether the unit of privacy is all data of a worker. */
export function hidesWorkers(privacy: TaskPrivacy | undefined): boolean {
  return privacy !== undefined && privacy.examples === undefined
}

/** `share` is the part of the variance on which a worker can rely, where the members of a sum share the noise. */
export function usesOf(
  { noise, examples }: TaskPrivacy,
  { rounds = 0, measurements = 0 }: Partial<TaskCounts>,
  share = 1,
): GaussianSteps[] {
  const uses =
    examples === undefined
      ? [{ rate: 1, steps: rounds, noise: noise * Math.sqrt(share) }]
      : [
          { rate: examples.rate, steps: rounds * examples.steps, noise },
          { rate: 1, steps: measurements, noise: examples.metricNoise },
        ]
  return uses.filter(({ steps }) => steps > 0)
}

/** The first of these tasks that `covers` accepts. */
export function coveredTasks(all: TaskCounts, covers: (tasks: TaskCounts) => boolean): TaskCounts {
  if (covers(all)) return all
  const first = (rounds: number) => ({
    rounds,
    measurements: Math.max(0, all.measurements - all.rounds + rounds),
  })
  let [low, high] = [0, all.rounds]
  while (high - low > 1) {
    const middle = (low + high) >> 1
    if (covers(first(middle))) low = middle
    else high = middle
  }
  return first(low)
}

/** The least noise with which these rounds of DP-SGD fit a budget, and a measurement before and after each. */
export function exampleNoiseFor(
  { rounds, rate, steps }: Readonly<Record<'rounds' | 'rate' | 'steps', number>>,
  budget: PrivacyBudget,
): { readonly noise: number; readonly metricNoise: number } {
  const measurements = { rate: 1, steps: rounds + 1 }
  const metricNoise = noiseFor(measurements, { ...budget, epsilon: metricShare * budget.epsilon })
  const beside = [{ ...measurements, noise: metricNoise }]
  return { noise: noiseBeside(beside, { rate, steps: rounds * steps }, budget), metricNoise }
}
