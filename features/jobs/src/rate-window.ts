// The recent starts of a queue with a rate limit, as a sliding window, in every backend.

import type { RateLimit } from './backend.ts'
import { rateSlices, spanMsMax } from './limits.ts'

export interface RateWindow {
  readonly limit: RateLimit
  /** The oldest first, each with the time of its last start. */
  readonly slices: readonly { readonly atMs: number; readonly count: number }[]
}

/** How many runs may start now. */
export function allowance(window: RateWindow, nowMs: number): number {
  const used = recent(window, nowMs).reduce((sum, { count }) => sum + count, 0)
  return Math.max(0, window.limit.starts - used)
}

/** The time until the oldest start ceases to count, in ms. */
export function renewalMs(window: RateWindow, nowMs: number): number {
  const [oldest] = recent(window, nowMs)
  return oldest === undefined ? 0 : oldest.atMs + window.limit.periodMs + 1 - nowMs
}

export function withStarts(window: RateWindow, count: number, nowMs: number): RateWindow {
  const { limit } = window
  const slices = recent(window, nowMs)
  const sliceOf = (atMs: number): number => Math.floor((atMs * rateSlices) / limit.periodMs)
  const last = slices.at(-1)
  // After a change of the period, the slices of the earlier one may still be there.
  if (last === undefined || (sliceOf(last.atMs) < sliceOf(nowMs) && slices.length < 2 * rateSlices))
    return { limit, slices: [...slices, { atMs: nowMs, count }] }
  return {
    limit,
    slices: slices.with(-1, { atMs: Math.max(last.atMs, nowMs), count: last.count + count }),
  }
}

/** Starts far in the future are from before the clock was set back, and must not stop the queue. */
function recent({ limit, slices }: RateWindow, nowMs: number): RateWindow['slices'] {
  return slices.filter(({ atMs }) => Math.abs(nowMs - atMs) <= limit.periodMs)
}

/** Spreads the steps that wait for a limit over its next starts, so that they do not all wake for the first. */
export class StartSpacing {
  readonly #nextMs = new Map<string, number>()

  /** How long a step waits that has found no start now, in ms. */
  waitMs(name: string, window: RateWindow, nowMs: number): number {
    const { starts, periodMs } = window.limit
    for (const [other, nextMs] of this.#nextMs) if (nextMs < nowMs) this.#nextMs.delete(other)
    // A limit that is changed begins anew.
    const key = `${name} ${starts} ${periodMs}`
    const atMs = Math.max(nowMs + renewalMs(window, nowMs), this.#nextMs.get(key) ?? 0)
    this.#nextMs.set(key, atMs + periodMs / starts)
    return Math.min(Math.ceil(atMs - nowMs), spanMsMax)
  }
}
