// From the options of a training and the sums of its sites to what is fitted: runs the survey, divides the budget,
// and checks the size of the models before the first step.

import { shown, unusable } from '@myelin/tables'
import { noiseFor } from '../../privacy/ledger.ts'
import { quorumOf } from '../../quorum.ts'
import type { RobustRule } from '../../robust/rules.ts'
import type { TaskAccount } from '../../task-account.ts'
import { inputsMax, weightsMax } from '../limits.ts'
import type { Setup, Sum } from '../questions.ts'
import { inputCount, inputsOf, outputCount, type TableSchema, withoutBins } from '../schema.ts'
import { surveyExactly } from '../survey/exact-survey.ts'
import { surveyWithNoise } from '../survey/noisy-survey.ts'
import type { Wishes } from '../survey/survey.ts'
import { candidateKinds, divisionOf, type FitPlan, weightCount } from './fit.ts'
import { noiseDelta } from './pass-account.ts'
import { clipOf } from './site-examples.ts'

export interface TablePlan extends Wishes {
  readonly target: string
  readonly sites: number
  readonly rounds: number
  readonly seed: number
  readonly ignore: readonly string[]
  readonly categorical: readonly string[]
  readonly isPrivate: boolean
  readonly rule?: RobustRule | undefined
  readonly epsilon?: number | undefined
}

/** Unbiased gradients need nearly three times the noise. They are used if that moves their mean by less than this. */
const unbiasedNoiseMax = 0.002

/** The sites have the setup already. */
export async function planFit(
  plan: TablePlan,
  {
    setup,
    sum,
    account,
  }: { readonly setup: Setup; readonly sum: Sum; readonly account?: TaskAccount | undefined },
): Promise<{ readonly fit: FitPlan; readonly notes: readonly string[] }> {
  const { sites, epsilon, rounds, seed, activation } = plan
  // Gaussian noise composes exactly: the inverse squares add up (Dong, Roth and Su 2022).
  const whole =
    epsilon && 0.998 / noiseFor({ rate: 1, steps: 1 }, { epsilon, delta: noiseDelta }) ** 2
  const spent = account?.uses.reduce((total, use) => total + use.steps / use.noise ** 2, 0) ?? 0
  const free = (whole ?? 0) - spent
  if (account !== undefined && free < whole! / 10)
    throw unusable('earlier attempts have used the privacy budget up')
  let left = 1
  const take = (share: number) => {
    left -= share
    return 1 / Math.sqrt(share * free)
  }
  // With a rule, liars can make each site count as the one with the most noise.
  const excess = plan.rule ? sites : Math.sqrt(plan.isPrivate ? sites / quorumOf(sites) : sites)
  const { schema, rows, notes } = await (setup.hasBudget
    ? surveyWithNoise(sum, setup, plan, { take, excess })
    : surveyExactly(sum, setup, plan))
  if (!(rows >= 1)) throw unusable('the sites report no rows')
  const noise = setup.hasBudget ? take(left) : 0
  const layout = {
    schema: unbiasedIfCheap(schema, (noise * excess) / rows),
    ...divisionOf(rows, setup.hasBudget),
  }
  const fit = { layout, rows, rounds, seed, activation, noise }
  demandSize(fit)
  if (candidateKinds(fit).some(({ hasBins }) => hasBins)) return { fit, notes }
  return { fit: { ...fit, layout: { ...layout, schema: withoutBins(layout.schema) } }, notes }
}

function unbiasedIfCheap(schema: TableSchema, rowNoise: number): TableSchema {
  if (rowNoise === 0 || schema.target.kind !== 'classes') return schema
  const unbiased = { ...schema, target: { ...schema.target, isUnbiased: true } }
  return rowNoise * clipOf({ schema: unbiased }) < unbiasedNoiseMax ? unbiased : schema
}

function demandSize(fit: FitPlan): void {
  const schema = withoutBins(fit.layout.schema)
  const [inputs, weights] = [inputCount(schema), weightCount(fit.layout, candidateKinds(fit))]
  const widest = schema.inputs.toSorted((a, b) => inputsOf(b) - inputsOf(a)).slice(0, 3)
  const mend = `leave columns out with --ignore, such as ${widest.map((one) => `${shown(one.name)} (${inputsOf(one)})`).join(', ')}`
  if (inputs > inputsMax)
    throw unusable(`the columns make ${inputs} inputs, and the limit is ${inputsMax}; ${mend}`)
  if (weights > weightsMax)
    throw unusable(
      `${outputCount(schema)} classes and ${inputs} inputs need ${weights} weights, and the limit is ${weightsMax}; merge classes, or ${mend}`,
    )
}
