// What --private and --epsilon mean for your own model.

import { usageError } from '@myelin/command'
import { taskClipMin, taskNoiseMax } from '../../limits.ts'
import type { ModelPlan, ModelPrivacy } from '../../own-model/model-events.ts'
import {
  choiceOf,
  type PrivacyOptionValues,
  positiveNumber,
  refuseConflicts,
} from '../swarm/privacy-options.ts'
import { aboveZero, deltaOf, type ModelOptionValues } from './model-options.ts'

/** The norm of a worker's change in one round, or of the gradient of an example. */
const clipByDefault = 1

const sampleRateByDefault = 0.02

type Given = Partial<PrivacyOptionValues> & ModelOptionValues

/** Adds secure aggregation and the budget, with the least noise that lasts for all rounds. */
export async function withModelPrivacy(plan: ModelPlan, given: Given): Promise<ModelPlan> {
  const masked = given.private === true ? { ...plan, isPrivate: true } : plan
  refuseConflicts('model', masked)
  const epsilon = positiveNumber('epsilon', given.epsilon)
  if (given['noise-by'] !== undefined && given['noise-by'] !== 'workers')
    throw usageError('the workers of your own model add the noise; leave out --noise-by')
  if (epsilon === undefined) {
    const other = (['noise', 'clip', 'per', 'delta', 'sample-rate', 'max-noise'] as const).find(
      (name) => given[name] !== undefined,
    )
    if (other !== undefined) throw usageError(`--${other} needs --epsilon`)
    return masked
  }
  const per = choiceOf('per', given.per ?? 'site', ['site', 'example'] as const)
  const delta = deltaOf(given.delta)
  const budget = { epsilon, ...(delta && { delta }) }
  const least = await (per === 'site' ? siteNoise : exampleNoise)(plan, given, budget)
  const clip = positiveNumber('clip', given.clip) ?? clipByDefault
  const noise = positiveNumber('noise', given.noise) ?? least.noise()
  for (const [name, value] of Object.entries({ clip, noise }))
    if (value < taskClipMin || value > taskNoiseMax)
      throw usageError(`--${name} must be from ${taskClipMin} to ${taskNoiseMax}`)
  const noiseRatioMax = aboveZero('max-noise', given['max-noise'])
  const { examples } = least
  return {
    ...masked,
    ...(noiseRatioMax && { noiseRatioMax }),
    privacy: { ...budget, clip, noise, ...(examples && { examples }) },
  }
}

type Budget = Pick<ModelPrivacy, 'epsilon' | 'delta'>
type Noise = Pick<ModelPrivacy, 'examples'> & { noise(): number }

async function siteNoise(plan: ModelPlan, given: Given, budget: Budget): Promise<Noise> {
  if (given['sample-rate'] !== undefined) throw usageError('--sample-rate needs --per example')
  if (plan.examplesMax !== undefined)
    throw usageError('with --epsilon, workers tell no number of rows; leave out --max-rows')
  const [{ noiseFor }, { budgetOf }] = await Promise.all([
    import('../../privacy/ledger.ts'),
    import('../../own-model/model-budget.ts'),
  ])
  return { noise: () => noiseFor({ rate: 1, steps: plan.rounds }, budgetOf(budget)) }
}

/** An epoch has as many steps as in Opacus. */
async function exampleNoise(plan: ModelPlan, given: Given, budget: Budget): Promise<Noise> {
  if (given['max-noise'] !== undefined)
    throw usageError('--max-noise is for the noise that hides whole sites; leave it out')
  const rate = aboveZero('sample-rate', given['sample-rate']) ?? sampleRateByDefault
  // An account tells by the rate whether a task has hidden single examples.
  if (rate < taskClipMin || rate >= 1)
    throw usageError(`--sample-rate must be at least ${taskClipMin}, and below 1`)
  const { budgetOf, exampleNoiseFor } = await import('../../own-model/model-budget.ts')
  const steps = Number(plan.parameters?.epochs ?? 1) * Math.floor(1 / rate)
  const { rounds } = plan
  const { noise, metricNoise } = exampleNoiseFor({ rounds, rate, steps }, budgetOf(budget))
  return { noise: () => noise, examples: { rate, steps, metricNoise } }
}
