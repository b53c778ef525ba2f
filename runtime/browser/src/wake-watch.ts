// Ends the sessions that a sleep or a change of network has broken. A page learns nothing of that from its
// sockets, and cannot move a session to a new one, so it asks its peers.

import { type Clock, sleep, type Timer } from '@myelin/base'
import type { Fabric } from '@myelin/fabric'

/** A tick that is late by as much again shows that the page has not run. */
const tickMs = 2000
/** How long a peer may stay silent after that. Pauses count, and not time, because a busy page reads no socket. */
const silence = { pauses: 3, pauseMs: 1000 } as const
const events = ['online', 'pageshow'] as const

export function watchWakes(fabric: Fabric, clock: Clock): Disposable {
  let timer: Timer | undefined
  const waitForAnswer = async (): Promise<void> => {
    for (let count = 0; count < silence.pauses; count += 1) await sleep(clock, silence.pauseMs)
  }
  const probe = (): void => {
    for (const session of fabric.sessionsByPeer().values()) {
      const { bytesReceived } = session.stats
      session.ping().catch(() => {})
      void waitForAnswer().then(() => {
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
