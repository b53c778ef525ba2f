// Ends the sessions that a sleep or a change of network has broken. A page learns nothing of that from its
// sockets, and cannot move a session to a new one, so it asks its peers.

import { type Clock, sleep, type Timer } from '@myelin/base'
import type { Fabric } from '@myelin/fabric'

/** A tick that is late by as much again shows that the page has not run. */
const tickMs = 2000
/** How long a peer may stay silent after that, in ms. */
const answerMs = 3000
const events = ['online', 'pageshow'] as const

export function watchWakes(fabric: Fabric, clock: Clock): Disposable {
  let timer: Timer | undefined
  const probe = (): void => {
    for (const session of fabric.sessionsByPeer().values()) {
      const { bytesReceived } = session.stats
      session.ping().catch(() => {})
      void sleep(clock, answerMs).then(() => {
        if (session.isOpen && session.stats.bytesReceived === bytesReceived)
          session.expel('SESSION_LOST', 'its peer is silent since this page has woken')
      })
    }
  }
  const plan = (): void => {
    const dueMs = clock.wallMs() + tickMs
    timer = clock.setTimer(tickMs, () => {
      if (clock.wallMs() > dueMs + tickMs) probe()
      plan()
    })
  }
  plan()
  for (const name of events) globalThis.addEventListener?.(name, probe)
  return {
    [Symbol.dispose]: () => {
      timer?.cancel()
      for (const name of events) globalThis.removeEventListener?.(name, probe)
    },
  }
}
