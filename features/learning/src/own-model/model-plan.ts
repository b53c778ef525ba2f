// Checks the options and the plan of a training, before anything is stored.

import { is, type OptionRules } from '@myelin/base/options'
import { demand } from '../errors.ts'
import { demandDefences } from '../rounds/defences.ts'
import { checkFrozen } from './frozen.ts'
import type { Tensors } from './model.ts'
import { hidesWorkers } from './model-budget.ts'
import { bitsOf, modelCompressions } from './model-compression.ts'
import type { ModelCoordinatorOptions, ModelPlan } from './model-events.ts'
import { checkTies } from './model-ties.ts'
import { workersMin } from './plan-check.ts'

export const coordinatorRules: OptionRules<ModelCoordinatorOptions> = {
  agent: is.object,
  clock: is.object,
  logger: is.object,
  random: is.object,
  store: is.object,
  signer: is.object,
  cluster: is.object,
  plan: is.object,
  model: is.object,
  gatherMs: is.number,
  folder: is.text,
  valuesFor: is.callback,
  onRound: is.callback,
  signal: is.signal,
  onEvent: is.callback,
}

export function checkPlan(plan: ModelPlan, model: Tensors, random: unknown): void {
  const { workers, quorum, deadlineMs, compression, isPrivate, privacy, ties = [] } = plan
  const check = (isRight: boolean, mend: string) => demand(isRight, 'LEARNING_OPTION_INVALID', mend)
  demandDefences('model', plan, random)
  checkTies(ties, model)
  checkFrozen(plan.frozen ?? [], ties, model)
  const isQuorum =
    quorum === undefined || (Number.isInteger(quorum) && quorum >= 1 && quorum <= workers)
  check(isQuorum, `the quorum must be a whole number from 1 to the ${workers} workers`)
  check(deadlineMs === undefined || deadlineMs > 0, 'the deadline must be above 0')
  const { sample, serverRate = 1, noiseRatioMax = 1 } = plan
  const least = workersMin(plan)
  check(
    sample === undefined || (Number.isInteger(sample) && sample >= least && sample <= workers),
    `the workers of a round must be a whole number from ${least} to ${workers}`,
  )
  check(serverRate > 0 && Number.isFinite(serverRate), 'the server rate must be above 0')
  check(noiseRatioMax > 0, 'the bound on the noise must be above 0')
  const { sumBits = 64 } = plan
  check(sumBits === 32 || sumBits === 64, 'a masked sum can have 32 or 64 bits')
  const isNarrowUsable = isPrivate && !hidesWorkers(privacy) && (sample ?? plan.rule) === undefined
  const needs =
    'a private training of all workers, without a robust rule or noise for whole workers'
  check(sumBits === 64 || isNarrowUsable === true, `a sum of 32 bits needs ${needs}`)
  if (compression === undefined) return
  const names = Object.keys(modelCompressions).join(', ')
  check(bitsOf(compression) !== undefined, `your own model can be compressed with ${names}`)
  check(!isPrivate && !privacy, 'masks and noise cannot be compressed; leave out the compression')
}
