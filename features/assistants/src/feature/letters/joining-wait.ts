// An invitation opens a session a moment before the owner of its machine counts, and waiting mail leaves
// as soon as there is a session. Such a letter is `stored` for its author, so it must not be dropped.

import { choreClock } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { PostParts } from './post-parts.ts'

/** As long as a machine tries to use an invitation. */
const joiningMsMax = 20_000
const lookMs = 50

/**
 * Resolves when the machine has joined or failed to. Stays pending once `closing` has aborted,
 * so that the mail remains in the mailbox for the next start.
 */
export function afterJoining(
  host: AgentId,
  { clock, isJoining }: Pick<PostParts, 'clock' | 'isJoining'>,
  closing: AbortSignal,
): Promise<void> {
  const endMs = clock.monotonicMs() + joiningMsMax
  return new Promise((resolve) => {
    const look = () => {
      if (closing.aborted) return
      if (isJoining(host) && clock.monotonicMs() < endMs) choreClock(clock).setTimer(lookMs, look)
      else resolve()
    }
    look()
  })
}
