// Version 0.1 counted one step too many where the batches divide a shard evenly, and so chose more noise. The noise is
// part of the plan, by which a training finds its checkpoint and its account, so such a training keeps it.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { SwarmPlan } from '../../digits/plan.ts'

export interface TrainingPlace {
  readonly noise?: string | undefined
  readonly home?: string | undefined
  /** Coordinators that stand by for each other must have the same plan, whatever their versions. */
  readonly standbys?: string | undefined
  readonly join?: string | undefined
}

/** Returns the plan with the noise of version 0.1 if the training may have begun with it. */
export async function keepingEarlierNoise(
  plan: SwarmPlan,
  { noise, home, standbys, join: leader }: TrainingPlace,
): Promise<SwarmPlan> {
  const { privacy } = plan
  const isShared = Number(standbys) > 0 || leader !== undefined
  if (privacy === undefined || privacy.noiseBy !== undefined || noise !== undefined) return plan
  const [learning, { accountPath }, { fileStore }] = await Promise.all([
    import('../../index.ts'),
    import('../../digits/swarm-budget.ts'),
    import('@myelin/base/system'),
  ])
  const has = (name: string) => home !== undefined && existsSync(join(home, name))
  if (!isShared && (!has('.') || has(accountPath(plan)))) return plan
  const examples = Math.floor(plan.examples / plan.workers)
  const batches = Math.ceil((examples + 1) / Math.min(plan.batchSize, examples))
  const { rate, steps } = learning.roundCost(plan)
  if (steps === plan.epochs * batches) return plan
  const use = { rate, steps: plan.rounds * plan.epochs * batches }
  const budget = { epsilon: privacy.epsilon, delta: privacy.delta }
  const earlier = { ...plan, privacy: { ...privacy, noise: learning.noiseFor(use, budget) } }
  if (isShared || home === undefined || has(accountPath(earlier))) return earlier
  const count = learning.parameterCount(plan.shape, plan.model)
  return (await learning.loadCheckpoint(fileStore(home), earlier, count)) ? earlier : plan
}
