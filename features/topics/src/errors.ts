// The errors of retained topics (docs/reference/errors.md).

import { MyelinError } from '@myelin/base'
import { type OptionCheck, optionCheck } from '@myelin/base/options'

export type TopicErrorCode = 'TOPIC_INPUT' | 'TOPIC_STORE' | 'TOPIC_UNKNOWN'

export function topicError(code: TopicErrorCode, message: string, cause?: unknown): MyelinError {
  const kind = code === 'TOPIC_INPUT' ? 'usage' : 'recoverable'
  return new MyelinError(code, message, { kind, cause })
}

/** Throws `TOPIC_INPUT`. */
export const checkOptions: OptionCheck = optionCheck(
  (message) => topicError('TOPIC_INPUT', message),
  true,
)
