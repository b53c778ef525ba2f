// How a coordinator waits for its workers.

import { type Clock, sleep } from '@myelin/base'
import type { RoundEvent } from './engine.ts'

const lookMs = 50

interface Gathering {
  readonly count: () => number
  readonly wanted: number
  /** By default, the wait has no end. */
  readonly waitMs?: number
  /** Once `least` workers are there, the wait ends so long after the last new one. */
  readonly nextMs?: number
  readonly least?: number
  /** Ends the wait early. */
  readonly isOver?: (workers: number) => boolean
}

/** Resolves to the number of workers that are there. */
export async function gather(
  { clock, signal, tell }: { clock: Clock; signal: AbortSignal; tell?(event: RoundEvent): void },
  { count, wanted, waitMs = Infinity, nextMs, least = 0, isOver }: Gathering,
): Promise<number> {
  let [seen, most, untilMs] = [-1, least - 1, clock.monotonicMs() + waitMs]
  for (; ; await sleep(clock, lookMs, signal)) {
    const [workers, nowMs] = [count(), clock.monotonicMs()]
    if (workers >= wanted) return workers
    if (workers !== seen) tell?.({ kind: 'waiting', workers, wanted })
    seen = workers
    if (workers > most && nextMs !== undefined) [most, untilMs] = [workers, nowMs + nextMs]
    if (nowMs >= untilMs || isOver?.(workers)) return workers
  }
}
