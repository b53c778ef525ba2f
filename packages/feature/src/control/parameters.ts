// The checks that the parameters and results of many methods have.

import { kib } from '@myelin/base'
import {
  anyText,
  bytes,
  type Check,
  expecting,
  flag,
  matching,
  type Optional,
  optional,
  text,
  whole,
} from '@myelin/base/check'
import type { AgentId } from '@myelin/identity'

/** Bytes of one text parameter, such as a name, a message type or an address. */
export const controlTextBytesMax = kib

/** Longest time limit that a call may ask for, in ms. */
export const controlTimeoutMsMax = 24 * 3_600_000

/** A name, a message type, an address, or an agent by its id or name. */
export const shortText = text(controlTextBytesMax)

/** The id of an agent in a result. */
export const agentId = anyText as Check<AgentId>

/** Bytes in base64url. Their length is limited by that of the line. */
export const base64url = matching(/^[A-Za-z0-9_-]*$/, 'base64url')

export const anyBytes = expecting('bytes', bytes())

/** A flag that is false unless it is given. */
export const option = optional(flag, false)

export function milliseconds(max: number): Check<number> {
  return whole(1, max, `a whole number of ms from 1 to ${max}`)
}

export const timeLimit: Optional<number> = optional(milliseconds(controlTimeoutMsMax))
