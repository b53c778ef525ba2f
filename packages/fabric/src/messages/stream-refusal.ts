// Why an agent ends a stream: the failure numbers of requests, as the codes of reset and stop.

import { type FailureCode, failureNumbers, failureOfNumber, roleHint } from '@myelin/connections'
import type { SessionStream } from '@myelin/session'
import { failureTexts } from './deliverable.ts'

/** Ends both directions, so that the peer learns the reason whether it reads or writes. */
export function refuseStream(stream: SessionStream, code: FailureCode): void {
  stream.reset(failureNumbers[code])
  stream.stop(failureNumbers[code])
}

/** Lets the errors of a stream that this agent has opened name the reason. */
export function withReasons(stream: SessionStream): SessionStream {
  return stream.explainCodes((number) => {
    const code = failureOfNumber(number)
    if (failureNumbers[code] !== number) return undefined
    return `${code}: ${failureTexts[code]}${code === 'FABRIC_FORBIDDEN' ? roleHint : ''}`
  })
}
