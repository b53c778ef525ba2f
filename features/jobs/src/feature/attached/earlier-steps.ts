// The calls about a run as an agent of 0.4.0 takes them (docs/reference/sdk-steps.md). Its `job-step`
// has no `isExact`, so values travel there as those of Python do. Delete it when such an agent is refused. Pure.

import { emptyBytes, equalBytes } from '@myelin/base'
import { encodeExactMsgpack, withPlainIntegers } from '@myelin/wire'
import { decodeValue } from '../../values.ts'
import type { JobMethods } from '../protocol.ts'
import type { StepAnswer } from '../worker-protocol.ts'

export type StepRequest = Omit<JobMethods['job-step']['params'], 'run'>

const bigintRefusal =
  'an agent of 0.4.0 would store a bigint in this value as a number; upgrade the agent'

export function earlierRequest(request: StepRequest): StepRequest {
  const { action, value } = request
  if (!(value instanceof Uint8Array)) return request
  // The journal would keep the wrong value beyond the upgrade. A question is only shown.
  if (action !== 'receive' && !equalBytes(withPlainIntegers(value), value))
    return { ...request, value: undefined, error: bigintRefusal, isLasting: true }
  return { ...request, value: decodeValue('step result', value) }
}

/** The agent writes `null` for no value too, which is what sleeps and most steps have. */
export function exactAnswer({ value = null, ...answer }: StepAnswer): StepAnswer {
  return { ...answer, value: value === null ? emptyBytes : encodeExactMsgpack(value) }
}
