// The time and the random source of the system, in Node.js and in browsers.

import { deferLast, fillRandom, releaseTimer } from '#platform'
import type { Clock, Random, Timer } from './ports.ts'

export const systemClock: Clock = {
  wallMs: () => Date.now(),
  monotonicMs: performance.now.bind(performance),
  setTimer: (delayMs, callback, { keepsAlive = false } = {}) => {
    if (delayMs > timeoutMsMax) return longTimer(delayMs, callback, keepsAlive)
    const handle = setTimeout(callback, delayMs < 0 ? 0 : delayMs)
    if (!keepsAlive) releaseTimer(handle)
    return { cancel: () => clearTimeout(handle) }
  },
  defer: (callback) => queueMicrotask(callback),
  deferLast,
}

/** `setTimeout` takes 32 bits, which is 24.8 days, and fires at once for a longer delay. */
const timeoutMsMax = 2 ** 31 - 1

/** Sets one timer after the other. It waits without end if the delay is infinite. */
function longTimer(delayMs: number, callback: () => void, keepsAlive: boolean): Timer {
  let leftMs = delayMs
  let handle: NodeJS.Timeout | undefined
  const next = () => {
    if (leftMs <= 0) return callback()
    const stepMs = Math.min(leftMs, timeoutMsMax)
    leftMs -= stepMs
    handle = setTimeout(next, stepMs)
    if (!keepsAlive) releaseTimer(handle)
  }
  next()
  return { cancel: () => clearTimeout(handle) }
}

/**
 * Works like `AbortSignal.timeout`, which would abort at once for a time of more than 24.8 days.
 */
export function timeoutSignal(timeoutMs: number): AbortSignal {
  const controller = new AbortController()
  const end = () => controller.abort(new DOMException('the time is over', 'TimeoutError'))
  systemClock.setTimer(timeoutMs, end)
  return controller.signal
}

export const systemRandom: Random = {
  fill: (target) => {
    fillRandom(target)
    return target
  },
}
