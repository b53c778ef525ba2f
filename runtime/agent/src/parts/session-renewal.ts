// Only a handshake shows certificates, so no revocation could end a session from before an enrolment.

import { type Clock, withDeadline } from '@myelin/base'
import type { Fabric } from '@myelin/fabric'

/** How long the caller waits. A slower peer is connected later. */
const waitMs = 5000

/** Replaces all sessions. A peer that cannot be called has to call again. Never rejects. */
export async function renewSessions(fabric: Fabric, clock: Clock): Promise<void> {
  const renewed = fabric.peers().map(async ({ agent }) => {
    await fabric.disconnect(agent)
    await fabric.connect(agent)
  })
  const limit = { clock, timeoutMs: waitMs, what: 'new sessions' }
  await withDeadline(Promise.allSettled(renewed), limit).catch(() => {})
}
