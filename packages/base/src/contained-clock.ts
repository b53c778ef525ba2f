// A clock whose callbacks cannot end the process. A timer has no caller that could catch what it
// throws, and what it works on often came from a peer or from the disk.

import type { Clock } from './ports.ts'

/** What a contained clock was made of. */
export interface Containment {
  readonly clock: Clock
  readonly onFault: (error: unknown) => void
}

const containments = new WeakMap<Clock, Containment>()

/** Wraps a clock. What one of its callbacks throws goes to `onFault`. */
export function containedClock(clock: Clock, onFault: (error: unknown) => void): Clock {
  const contain = (callback: () => void) => () => {
    try {
      callback()
    } catch (error) {
      onFault(error)
    }
  }
  const contained: Clock = {
    wallMs: () => clock.wallMs(),
    monotonicMs: () => clock.monotonicMs(),
    setTimer: (delayMs, callback, options) => clock.setTimer(delayMs, contain(callback), options),
    defer: (callback) => clock.defer(contain(callback)),
    deferLast: clock.deferLast && ((callback) => clock.deferLast?.(contain(callback))),
  }
  containments.set(contained, { clock, onFault })
  return contained
}

/** Returns undefined for a clock that `containedClock` has not made. */
export function containmentOf(clock: Clock): Containment | undefined {
  return containments.get(clock)
}
