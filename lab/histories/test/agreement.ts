// Plays a series of histories in a test.

import assert from 'node:assert/strict'
import { type Counts, noCounts } from '../play.ts'
import { describeFailure, runSeries, type Series } from '../series.ts'

/** A series in which one of `expected` has not happened proves too little, and fails too. */
export async function assertAgreement(
  series: Omit<Series, 'seed'>,
  expected: readonly (keyof Counts)[],
): Promise<Counts> {
  const counts = noCounts()
  const failure = await runSeries({ ...series, seed: 1 }, counts)
  if (failure !== undefined) assert.fail(describeFailure(failure))
  assert.deepEqual(
    expected.filter((name) => counts[name] === 0),
    [],
  )
  return counts
}
