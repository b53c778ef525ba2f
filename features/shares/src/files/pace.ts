// A call through the thread pool costs several times what a small file does, so the work on many
// files uses blocking calls, and lets the rest of the agent run between them.

import { setImmediate as nextTurn } from 'node:timers/promises'
import { blockingMs } from '../limits.ts'

/** Returns what to await after each step. */
export function pace(): () => Promise<void> | undefined {
  let dueMs = performance.now() + blockingMs
  const pause = async (): Promise<void> => {
    await nextTurn()
    dueMs = performance.now() + blockingMs
  }
  return () => (performance.now() < dueMs ? undefined : pause())
}
