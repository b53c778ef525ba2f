// Checks what a plan says about the course of its rounds, before anything is stored.

import { demand } from '../errors.ts'
import { demandDefences } from '../rounds/defences.ts'
import type { Tensors } from './model.ts'
import { bitsOf, modelCompressions } from './model-compression.ts'
import type { ModelPlan } from './model-events.ts'
import { checkTies } from './model-ties.ts'

export function checkPlan(plan: ModelPlan, model: Tensors, random: unknown): void {
  const { workers, quorum, deadlineMs, compression, isPrivate, privacy, ties = [] } = plan
  const check = (isRight: boolean, mend: string) => demand(isRight, 'LEARNING_OPTION_INVALID', mend)
  demandDefences('model', plan, random)
  checkTies(ties, model)
  const isQuorum =
    quorum === undefined || (Number.isInteger(quorum) && quorum >= 1 && quorum <= workers)
  check(isQuorum, `the quorum must be a whole number from 1 to the ${workers} workers`)
  check(deadlineMs === undefined || deadlineMs > 0, 'the deadline must be above 0')
  if (compression === undefined) return
  const names = Object.keys(modelCompressions).join(', ')
  check(bitsOf(compression) !== undefined, `your own model can be compressed with ${names}`)
  check(!isPrivate && !privacy, 'masks and noise cannot be compressed; leave out the compression')
}
