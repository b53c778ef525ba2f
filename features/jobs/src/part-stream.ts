// Reads the parts of a generator, which is a handler or a step.

import { type Clock, sleep } from '@myelin/base'
import { turnMs } from './limits.ts'

type Parts = AsyncGenerator<unknown, unknown> | Generator<unknown, unknown>

export interface PartSink {
  readonly clock: Clock
  isStopped(): boolean
  /** A promise resolves when there is room for more. */
  add(part: unknown): Promise<void> | undefined
  /** Gets each wait during which the generator stands still. */
  paused?(wait: Promise<void>): void
}

export function isParts(value: unknown): value is Parts {
  const tag = (value as Partial<Record<symbol, unknown>> | null | undefined)?.[Symbol.toStringTag]
  return tag === 'AsyncGenerator' || tag === 'Generator'
}

/** Resolves with what the generator returns. */
export async function streamParts(parts: Parts, sink: PartSink): Promise<unknown> {
  const { clock } = sink
  const pause = (wait: Promise<void>): Promise<void> => {
    sink.paused?.(wait)
    return wait
  }
  let turnEndMs = clock.monotonicMs() + turnMs
  try {
    while (!sink.isStopped()) {
      const next = await parts.next()
      if (next.done === true || sink.isStopped()) return next.value
      const room = sink.add(next.value)
      if (room !== undefined) await pause(room)
      // A handler that only computes would keep its parts from leaving, and a cancellation from arriving.
      if (clock.monotonicMs() < turnEndMs) continue
      await pause(sleep(clock, 0))
      turnEndMs = clock.monotonicMs() + turnMs
    }
    return undefined
  } finally {
    await parts.return(undefined)
  }
}
