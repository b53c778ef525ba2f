import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Cohort, randomVectors, sumOf, termsOf } from '@myelin/fixtures/learning/cohort'
import { verifies } from '@myelin/testkit'
import * as fc from 'fast-check'

test('the server gets exactly the sum of the members that are present, whoever drops out', {
  tags: ['slow'],
}, async () => {
  verifies('R242')
  const step = fc.integer({ min: 0, max: 4 })
  await fc.assert(
    fc.property(
      fc.integer({ min: 3, max: 10 }),
      fc.array(step, { maxLength: 3 }),
      async (count, steps) => {
        const lost = steps.slice(0, Math.ceil(count / 3) - 1)
        const cohort = await Cohort.gather(count, termsOf(5))
        const vectors = randomVectors(count, 6, cohort.random)
        const leavingAt = (at: number) => lost.flatMap((one, place) => (one === at ? [place] : []))
        const sum = await cohort.run(vectors, {
          beforeShares: leavingAt(0),
          beforeVector: leavingAt(1),
          beforeConsent: leavingAt(2),
          beforeOpening: leavingAt(3),
        })
        const isIn = (place: number) => !(lost[place] === 0 || lost[place] === 1)
        assert.deepEqual(sum, sumOf(vectors.filter((_, place) => isIn(place))))
      },
    ),
    { numRuns: 25, seed: 242 },
  )
})
