// Notices when the machine has time to spare, because the running tests wait for timers, servers or each other.

import { cpus } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'

const sampleMs = 1_500
/** Of one core. With less, one more process would only slow the others. */
const idleShareMin = 0.4

/** Resolves when the cores have been idle for a while. Rejects when `signal` aborts. */
export async function idleCores(signal: AbortSignal): Promise<void> {
  for (;;) {
    const [beforeMs, beganMs] = [idleMs(), performance.now()]
    await sleep(sampleMs, undefined, { signal })
    if (idleMs() - beforeMs >= idleShareMin * (performance.now() - beganMs)) return
  }
}

function idleMs(): number {
  return cpus().reduce((sum, { times }) => sum + times.idle, 0)
}
