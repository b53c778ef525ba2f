// A clock whose timers another tab can drive. Browsers run the timers of a hidden tab as rarely as once a
// minute, but deliver its messages at once, and a hidden holder serves the tab that the user sees.

import type { Timer } from '@myelin/base'
import type { PageClock } from '../page-clock.ts'

export interface HurriedClock extends PageClock {
  /** Runs the timers that are due. */
  hurry(): void
}

export function hurriedClock(clock: PageClock): HurriedClock {
  const pending = new Map<() => void, number>()
  return {
    ...clock,
    setTimer: (delayMs, callback, options) => {
      const cancel = (): void => {
        pending.delete(fire)
        timer.cancel()
      }
      const fire = (): void => {
        cancel()
        callback()
      }
      const timer = delayMs <= 0 ? inNextTask(fire) : clock.setTimer(delayMs, fire, options)
      pending.set(fire, clock.monotonicMs() + delayMs)
      return { cancel }
    },
    hurry: () => {
      const nowMs = clock.monotonicMs()
      const due = [...pending].filter(([, dueMs]) => dueMs <= nowMs).sort(([, a], [, b]) => a - b)
      for (const [fire] of due) if (pending.has(fire)) fire()
    },
  }
}

/** Long work pauses with timers of 0 ms, which would each take a second in a hidden tab. */
function inNextTask(callback: () => void): Timer {
  const { port1, port2 } = new MessageChannel()
  port1.onmessage = callback
  port2.postMessage(undefined)
  return {
    cancel: () => {
      port1.onmessage = null
      port1.close()
    },
  }
}
