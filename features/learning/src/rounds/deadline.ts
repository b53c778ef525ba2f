// How long workers have for a task: a fixed time for the first one, and then a multiple of what the one before took.

import { modelDeadlineMsMax, roundDeadlineMsMax } from '../limits.ts'

/** Large models need long for their first batches. */
const paces = {
  digits: { firstMs: 60_000, factor: 4, minMs: 5_000, maxMs: roundDeadlineMsMax },
  model: { firstMs: 1_800_000, factor: 10, minMs: 60_000, maxMs: modelDeadlineMsMax },
}

/** In whole milliseconds from the start of the task. */
export function deadlineMs(task: keyof typeof paces, tookMs: number | undefined): number {
  const { firstMs, factor, minMs, maxMs } = paces[task]
  if (tookMs === undefined) return firstMs
  return Math.ceil(Math.min(maxMs, Math.max(minMs, factor * tookMs)))
}
