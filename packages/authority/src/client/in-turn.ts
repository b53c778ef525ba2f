// Repeats a request that the authority's rate limit has refused. Agents that enrol together often
// share one address, behind NAT or on one machine, and so share its limit.

import { backoffMs, sleep } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { AuthorityError } from '../errors.ts'
import type { HttpAnswer } from '../http-client.ts'
import { turnBackoff, turnWaitMsMax } from '../limits.ts'

/** RFC 6585 §4. */
const tooManyRequests = 429

/** Returns the first other answer. Throws `AUTHORITY_REMOTE` if there is none in `turnWaitMsMax`. */
export async function inTurn(
  ask: () => Promise<HttpAnswer>,
  signal: AbortSignal | undefined,
): Promise<HttpAnswer> {
  const endMs = systemClock.monotonicMs() + turnWaitMsMax
  for (let attempt = 1; systemClock.monotonicMs() < endMs; attempt += 1) {
    const answer = await ask()
    if (answer.status !== tooManyRequests) return answer
    await sleep(systemClock, backoffMs(attempt, systemRandom, turnBackoff), signal)
  }
  const message = 'the authority gets too many requests from this address; try again later'
  throw new AuthorityError('AUTHORITY_REMOTE', message, { kind: 'recoverable' })
}
