// How long workers have for a task: a fixed time for the first one, and then a multiple of what the one before took.
// With your own model, the time that the others need counts as well.

import { modelDeadlineMsMax, modelReturnMsMax, roundDeadlineMsMax } from '../limits.ts'

/** Large models need long for their first batches. */
const paces = {
  digits: { firstMs: 60_000, factor: 4, minMs: 5_000, maxMs: roundDeadlineMsMax },
  model: { firstMs: 1_800_000, factor: 10, minMs: 60_000, maxMs: modelDeadlineMsMax },
}
/** How many times as long as the others a worker may take, for its first task and for later ones. */
const othersFactors = { first: 4, later: 2 }
/** How long a lost worker is waited for, as a multiple of the work that would be lost with it. */
const returnFactors = { needed: 10, spare: 0.5 }
const returnMsMin = 10_000

/** In whole milliseconds from the start of the task. */
export function deadlineMs(
  task: keyof typeof paces,
  tookMs: number | undefined,
  othersMs = 0,
): number {
  const { firstMs, factor, minMs, maxMs } = paces[task]
  const dueMs =
    tookMs === undefined
      ? Math.max(firstMs, othersFactors.first * othersMs)
      : Math.max(minMs, factor * tookMs, othersFactors.later * othersMs)
  return Math.ceil(Math.min(maxMs, dueMs))
}

/** How long a lost worker may stay away. `gatherMs` is the least for one without which the round would fail. */
export function returnMs(
  need: keyof typeof returnFactors,
  workMs: number,
  gatherMs: number,
): number {
  const leastMs = need === 'needed' ? gatherMs : Math.min(gatherMs, returnMsMin)
  return Math.max(leastMs, Math.min(modelReturnMsMax, returnFactors[need] * workMs))
}
