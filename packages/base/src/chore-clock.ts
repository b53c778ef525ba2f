// A clock for background tasks that may run a little late. Timers of about a second or longer fire
// on a full second, together with all others that are due then. An idle process thus wakes at most
// once a second, and not once for each task.

import { containedClock, containmentOf } from './contained-clock.ts'
import type { Clock, Timer } from './ports.ts'

const gridMs = 1_000
/**
 * A task that sets its timer anew each time is always a little late, and must not lose a whole
 * second by that.
 */
const earlyMsMax = 100

interface Slot {
  readonly timer: Timer
  readonly callbacks: Set<() => void>
}

const shared = new WeakMap<Clock, Clock>()

/**
 * Wraps a clock. All users of the result share the same seconds; timers of less than about a second
 * fire on time.
 */
export function choreClock(clock: Clock): Clock {
  let chores = shared.get(clock)
  if (chores === undefined) {
    // The agents of a process share their seconds, but not their faults.
    const inner = containmentOf(clock)
    chores = inner ? containedClock(choreClock(inner.clock), inner.onFault) : newChoreClock(clock)
    shared.set(clock, chores)
  }
  return chores
}

function newChoreClock(clock: Clock): Clock {
  const slots = new Map<number, Slot>()
  const fire = (second: number) => {
    const { callbacks } = slots.get(second) as Slot
    slots.delete(second)
    for (const callback of callbacks) callback()
  }
  return {
    wallMs: () => clock.wallMs(),
    monotonicMs: () => clock.monotonicMs(),
    defer: (callback) => clock.defer(callback),
    setTimer: (delayMs, callback, options) => {
      const isLong = delayMs >= gridMs - earlyMsMax && Number.isFinite(delayMs)
      if (!isLong || options?.keepsAlive === true) return clock.setTimer(delayMs, callback, options)
      const nowMs = clock.monotonicMs()
      const second = Math.ceil((nowMs + delayMs - earlyMsMax) / gridMs)
      let slot = slots.get(second)
      if (slot === undefined) {
        const timer = clock.setTimer(second * gridMs - nowMs, () => fire(second))
        slot = { timer, callbacks: new Set() }
        slots.set(second, slot)
      }
      const { callbacks, timer } = slot
      // The same function may be waiting twice.
      const once = () => callback()
      callbacks.add(once)
      return {
        cancel: () => {
          callbacks.delete(once)
          if (callbacks.size > 0 || slots.get(second)?.callbacks !== callbacks) return
          timer.cancel()
          slots.delete(second)
        },
      }
    },
  }
}
