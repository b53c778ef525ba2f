// Errors of the agent, with advice that the user of a bridge can follow.

import { describeError } from '@myelin/base'

export function explain(error: unknown): string {
  return describeError(error)
    .replace(/raise (?:ttlMs|timeoutMs),? or /, '')
    .replace(
      /(?<=no peer has this name; ).*/,
      'correct it, or give an agent id. A peer that has not connected since the start is known only by a name from "myelin trust add --name"',
    )
}
