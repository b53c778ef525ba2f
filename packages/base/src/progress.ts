// The deadline for limits that Myelin sets for itself on an admitted peer: it counts the time
// without progress. Bytes earn time back at the minimum rate, so a peer that only trickles runs out.

import type { Clock, Timer } from './ports.ts'

/** A transfer that stays below this rate, 8 kbit/s, counts as stalled. */
export const progressBytesPerSecondMin = 1000
/** Fewer bytes earn no time until more follow, so that pings do not move a deadline. */
const earningBytesMin = 1000
const sampleMsMax = 1000

/** A deadline that progress moves, to at most `stallMs` from the present. Pure. */
export class ProgressDeadline {
  readonly stallMs: number
  dueMs: number
  #bytes = 0

  constructor(stallMs: number, nowMs: number) {
    this.stallMs = stallMs
    this.dueMs = nowMs + stallMs
  }

  /** How often progress should be reported. */
  get sampleMs(): number {
    return Math.max(1, Math.min(this.stallMs / 4, sampleMsMax))
  }

  /** Takes the bytes that have moved since the last call. */
  advance(bytes: number, nowMs: number): void {
    this.#bytes += Math.max(0, bytes)
    if (this.#bytes < earningBytesMin) return
    const earnedMs = (1000 * this.#bytes) / progressBytesPerSecondMin
    this.dueMs = Math.min(Math.max(this.dueMs, nowMs) + earnedMs, nowMs + this.stallMs)
    this.#bytes = 0
  }
}

export interface ProgressTimerOptions {
  readonly clock: Clock
  /** How long the transfer may stand still, in ms. */
  readonly stallMs: number
  /** Returns the bytes that have moved so far. The count may start over, as with a new session. */
  progress(): number
}

/** Calls `stalled` once when a `ProgressDeadline` has passed. */
export function setProgressTimer(options: ProgressTimerOptions, stalled: () => void): Timer {
  const { clock, stallMs, progress } = options
  const deadline = new ProgressDeadline(stallMs, clock.monotonicMs())
  let lastBytes = progress()
  const sample = (): void => {
    const [nowMs, bytes] = [clock.monotonicMs(), progress()]
    deadline.advance(bytes - lastBytes, nowMs)
    lastBytes = bytes
    if (nowMs >= deadline.dueMs) stalled()
    else timer = clock.setTimer(Math.min(deadline.sampleMs, deadline.dueMs - nowMs), sample)
  }
  let timer = clock.setTimer(Math.min(deadline.sampleMs, stallMs), sample)
  return { cancel: () => timer.cancel() }
}
