// What --private and --epsilon mean for your own model.

import { usageError } from '@myelin/command'
import { taskClipMin, taskNoiseMax } from '../../limits.ts'
import type { ModelPlan } from '../../own-model/model-events.ts'
import {
  type PrivacyOptionValues,
  positiveNumber,
  refuseConflicts,
} from '../swarm/privacy-options.ts'

/** The norm of a worker's change in one round. */
const clipByDefault = 1

type Given = Partial<PrivacyOptionValues>

/** Adds secure aggregation and the budget, with the least noise that lasts for all rounds. */
export async function withModelPrivacy(plan: ModelPlan, given: Given): Promise<ModelPlan> {
  const masked = given.private === true ? { ...plan, isPrivate: true } : plan
  refuseConflicts('model', masked)
  const epsilon = positiveNumber('epsilon', given.epsilon)
  if (given['noise-by'] !== undefined && given['noise-by'] !== 'workers')
    throw usageError('the workers of your own model add the noise; leave out --noise-by')
  if (epsilon === undefined) {
    const other = (['noise', 'clip'] as const).find((name) => given[name] !== undefined)
    if (other !== undefined) throw usageError(`--${other} needs --epsilon`)
    return masked
  }
  if (plan.examplesMax !== undefined)
    throw usageError('with --epsilon, workers tell no number of rows; leave out --max-rows')
  const [{ noiseFor }, { modelDelta: delta }] = await Promise.all([
    import('../../privacy/ledger.ts'),
    import('../../own-model/hiding.ts'),
  ])
  const clip = positiveNumber('clip', given.clip) ?? clipByDefault
  const noise =
    positiveNumber('noise', given.noise) ??
    noiseFor({ rate: 1, steps: plan.rounds }, { epsilon, delta })
  for (const [name, value] of Object.entries({ clip, noise }))
    if (value < taskClipMin || value > taskNoiseMax)
      throw usageError(`--${name} must be from ${taskClipMin} to ${taskNoiseMax}`)
  return { ...masked, privacy: { epsilon, clip, noise } }
}
