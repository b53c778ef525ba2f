// A record outlives its member, and a member that did not answer a moment ago may be back. So the
// providers that a lookup has found are probed, until enough of them have answered.

import type { Clock } from '@myelin/base'
import type { Presence } from '../membership/presence.ts'
import type { Probes } from './probes.ts'

export interface ConfirmationParts {
  readonly clock: Clock
  readonly probes: Probes
  readonly slowMs: number
  /** How many are wanted, and how many have been heard. */
  readonly wanted: number
  confirmed(): number
}

/** Calls `done` when no probe is in flight, or when some have answered and the others are slow. */
export function confirm(
  unconfirmed: readonly Presence[],
  { clock, probes, slowMs, wanted, confirmed }: ConfirmationParts,
  done: () => void,
): void {
  const left = [...unconfirmed]
  let [underWay, slow, isDone] = [0, 0, false]
  const step = () => {
    while (!isDone && left.length > 0 && confirmed() + underWay < wanted)
      probe(left.shift() as Presence)
    const isSettled = underWay === 0 && (slow === 0 || confirmed() > 0)
    if (isDone || !isSettled) return
    isDone = true
    done()
  }
  const probe = (member: Presence) => {
    let isSlow = false
    underWay += 1
    const timer = clock.setTimer(slowMs, () => {
      ;[isSlow, underWay, slow] = [true, underWay - 1, slow + 1]
      step()
    })
    const ended = () => {
      timer.cancel()
      if (isSlow) slow -= 1
      else underWay -= 1
      step()
    }
    probes.call(member, { done: ended })
  }
  step()
}
