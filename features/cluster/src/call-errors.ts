// The errors about calls of a cluster. An attached program loads them without the protocols.

import { type OptionCheck, optionCheck } from '@myelin/base/options'
import { NodeError } from '@myelin/feature'

export function refusal(what: string, hint: string): NodeError {
  return clusterFault(`the cluster refuses the ${what}; ${hint}`)
}

export function foreignLock(): NodeError {
  return refusal('option "lock"', 'pass what cluster.lock of the same agent has returned')
}

export function clusterFault(message: string, reason?: string): NodeError {
  return new NodeError('NODE_CLUSTER', message, { kind: 'usage', reason })
}

/** Throws `NODE_CLUSTER`. */
export const checkOptions: OptionCheck = optionCheck(clusterFault)
