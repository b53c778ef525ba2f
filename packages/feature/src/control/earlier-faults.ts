// A running agent of 0.4.0 sends no reason with an error. This gives its fixed texts the reasons on
// which attached programs decide, and does the same for the error with which an attached
// worker of 0.4.0 ends a job. Delete it when such agents and programs are refused.

import { type ErrorReason, readReason } from '@myelin/base'

/** The groups of a pattern are the data. */
const reasons: readonly (readonly [RegExp, string])[] = [
  [/^there is no call /, 'unknown_method'],
  [/^\S+ has no parameter /, 'unknown_parameter'],
  [/^\S+: (?<name>\w+) must be /, 'invalid_parameter'],
  [/^the wait ".*" takes only /, 'no_such_choice'],
  [/\bjob\.(?:step|sleep|receive|child) needs a newer agent; /, 'needs_steps'],
  [/ (?:is|was) closed$/, 'closed'],
]

/** The reason and the data of an error that a running agent has sent. */
export function reasonOfFault(fault: ErrorReason & { readonly message: string }): ErrorReason {
  if (fault.reason !== undefined) return { reason: fault.reason, data: fault.data }
  for (const [pattern, reason] of reasons) {
    // biome-ignore lint/plugin: an agent of 0.4.0 sends only the text
    const found = pattern.exec(fault.message)
    if (found !== null) return readReason({ reason, data: found.groups })
  }
  return {}
}
