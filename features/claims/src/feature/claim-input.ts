// The option checks and the error of claims, which own and attached agents both have.

import { is, type OptionCheck, optionCheck } from '@myelin/base/options'
import { NodeError } from '@myelin/feature'

export const claimRules = { timeoutMs: is.number, signal: is.signal }
export const spendRules = { ...claimRules, note: is.text }

export function claimFault(message: string): NodeError {
  return new NodeError('NODE_CLAIM', message, { kind: 'usage' })
}

/** Throws `NODE_CLAIM`. */
export const checkOptions: OptionCheck = optionCheck(claimFault)
