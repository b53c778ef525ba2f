// What a client can tell of the link to its server, so that a slow link is not taken for a silent server.

import type { Clock, Timer } from '@myelin/base'
import { farTripMs, outageMs, patienceMs, sampleMs, tripsMin } from './limits.ts'

/** The shortest round trip tells a far server from one in the local network. */
export class RoundTrips {
  count = 0
  #leastMs = Number.POSITIVE_INFINITY

  note(tripMs: number): void {
    this.count += 1
    this.#leastMs = Math.min(this.#leastMs, tripMs)
  }

  get isFar(): boolean {
    return this.count > 0 && this.#leastMs > farTripMs
  }

  /** How long the link may stand still. A busy machine can make a few trips long. */
  get outageMs(): number {
    return this.isFar && this.count >= tripsMin ? outageMs : 0
  }
}

export interface LinkState {
  readonly trips: RoundTrips
  /** Whether answers are late because a large value is on its way. */
  isTransferring(): boolean
}

/**
 * A clock that stands still while a far link is transferring. A call to a store has several steps with
 * limits of their own, and on this clock each of them counts only the time without progress.
 */
export function pausedByTransfers(clock: Clock, links: () => readonly LinkState[]): Clock {
  let [pausedMs, sampledMs, isPaused] = [0, clock.monotonicMs(), false]
  const farLinks = (): LinkState[] => links().filter(({ trips }) => trips.isFar)
  const monotonicMs = (): number => {
    const nowMs = clock.monotonicMs()
    if (isPaused) pausedMs += Math.min(nowMs - sampledMs, 2 * sampleMs)
    sampledMs = nowMs
    return nowMs - pausedMs
  }
  const setTimer: Clock['setTimer'] = (delayMs, action, options) => {
    let dueMs = monotonicMs() + delayMs
    const wait = (leftMs: number): Timer =>
      clock.setTimer(
        isPaused ? sampleMs : farLinks().length > 0 ? Math.min(leftMs, sampleMs) : leftMs,
        sample,
        options,
      )
    const sample = (): void => {
      const nowMs = monotonicMs()
      isPaused = farLinks().some((link) => link.isTransferring())
      // The answer follows the end of a transfer, which may have begun before the link was known to be far.
      if (isPaused) dueMs = Math.max(dueMs, nowMs + Math.min(delayMs, patienceMs))
      if (dueMs - nowMs < 1) action()
      else timer = wait(dueMs - nowMs)
    }
    let timer = wait(delayMs)
    return { cancel: () => timer.cancel() }
  }
  return { ...clock, monotonicMs, setTimer }
}
