// Work that waits for the end of a turn of the event loop, on any clock.

import type { Clock } from './ports.ts'

/** Calls back after the other work of this turn, or as soon as possible if the clock cannot tell. */
export function atEndOfTurn(clock: Pick<Clock, 'defer' | 'deferLast'>, callback: () => void): void {
  if (clock.deferLast === undefined) clock.defer(callback)
  else clock.deferLast(callback)
}
