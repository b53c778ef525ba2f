// Arithmetic on vectors of many millions of numbers, as generators that yield after each slice. A caller that serves
// others lets its event loop run in between.

import type { Clock } from '@myelin/base'

/** A slice of this many numbers takes a few milliseconds. */
export const sliceLength = 2 ** 19

export type LongWork<Value = void> = Generator<void, Value, void>

export interface Turns {
  readonly clock: Clock
  readonly signal?: AbortSignal | undefined
}

export function atOnce<Value>(work: LongWork<Value>): Value {
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
  }
}

/** Does each slice in a turn of the event loop of its own. Throws if the signal aborts. */
export async function inTurns<Value>(work: LongWork<Value>, turns: Turns): Promise<Value> {
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
    await new Promise<void>((resolve) => turns.clock.setTimer(0, resolve, { keepsAlive: true }))
    turns.signal?.throwIfAborted()
  }
}
