// `withDeadline` as programs get it. Myelin's own calls are typed and frequent, and skip the check.

import { type DeadlineOptions, withDeadline as unchecked } from './deadline.ts'
import { checkOptions, is, type OptionRules } from './options.ts'

const rules: OptionRules<DeadlineOptions> = {
  clock: is.object,
  timeoutMs: is.number,
  progress: is.callback,
  signal: is.signal,
  what: is.text,
}

/**
 * Settles as `work` does, unless the deadline or the signal comes first. Rejects with `BASE_DEADLINE`
 * or the signal's reason. `work` itself keeps running; pass it the same signal if it can be stopped.
 */
export function withDeadline<Value>(
  work: Promise<Value>,
  options: DeadlineOptions,
): Promise<Value> {
  checkOptions('withDeadline', options, rules)
  return unchecked(work, options)
}
