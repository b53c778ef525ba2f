// The clock of a page. A handshake fails if clocks differ by seconds, and no site can set those of its visitors.

import type { Clock } from '@myelin/base'
import { systemClock } from '@myelin/base/system'

export interface PageClock extends Clock {
  /** Takes over the time of an HTTP header `Date`. Returns whether that has changed the clock. */
  follow(date: string | null): boolean
}

/** The header counts whole seconds, and has been on its way. */
const toleranceMs = 2000

export function pageClock(): PageClock {
  let offsetMs = 0
  const wallMs = (): number => systemClock.wallMs() + offsetMs
  return {
    ...systemClock,
    wallMs,
    follow: (date) => {
      const skewMs = Date.parse(date ?? '') + 500 - wallMs()
      const isWrong = Math.abs(skewMs) > toleranceMs
      if (isWrong) offsetMs += skewMs
      return isWrong
    },
  }
}
