// The expected degrees and thresholds are those of Google's implementation of Bell et al. 2020 in
// google/federated-compute (fcp/secagg).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Cohort, randomVectors, sumOf, termsOf } from '@myelin/fixtures/learning/cohort'
import { findGraphDegree } from '../../src/secure-aggregation/graph-degree.ts'
import { formNeighbourhoods } from '../../src/secure-aggregation/neighbourhood.ts'

type Row = readonly [members: number, degree: number, threshold: number]
const honestButCurious: readonly (readonly [corrupted: number, dropped: number, Row[]])[] = [
  [
    0.33,
    0.33,
    [
      [10, 8, 4],
      [100, 68, 34],
      [1_000, 286, 150],
      [10_000, 422, 221],
    ],
  ],
  [
    0.45,
    0.45,
    [
      [100, 92, 46],
      [1_000, 822, 417],
    ],
  ],
  [
    0.05,
    0.33,
    [
      [10, 4, 2],
      [100, 28, 6],
      [1_000, 72, 24],
      [10_000, 86, 29],
      [1_000_000, 102, 34],
    ],
  ],
]
const divided: typeof honestButCurious = [
  [
    0.3,
    0.3,
    [
      [100, 92, 62],
      [1_000, 872, 584],
    ],
  ],
  [
    0.05,
    0.33,
    [
      [10, 8, 5],
      [100, 72, 39],
      [1_000, 398, 223],
    ],
  ],
]

test('the graph has the degree and the threshold that Google has published', () => {
  for (const [isServerDivided, table] of [
    [false, honestButCurious],
    [true, divided],
  ] as const) {
    for (const [corrupted, dropped, rows] of table) {
      for (const [members, degree, threshold] of rows) {
        const found = findGraphDegree({ members, corrupted, dropped, isServerDivided })
        assert.deepEqual(found, { degree, threshold }, `${members} members, ${corrupted}`)
      }
    }
  }
})

test('neighbours are mutual, and their order follows from the seed', () => {
  const members = 120
  const one = formNeighbourhoods(members, new Uint8Array(32))
  const other = formNeighbourhoods(members, new Uint8Array(32).fill(1))
  let same = 0
  for (let member = 0; member < members; member += 1) {
    const near = one.of(member)
    assert.equal(new Set(near).size, one.of(0).length)
    for (const neighbour of near) assert.ok(one.of(neighbour).includes(member))
    const others = new Set(other.of(member))
    same += near.filter((neighbour) => others.has(neighbour)).length / near.length
  }
  // Two random neighbourhoods have as much in common as chance gives.
  assert.ok(same / members < 2 * (one.of(0).length / members), `${same / members}`)
})

test('members of a large cohort share masks with a part of it, and the sum is exact', {
  tags: ['slow'],
}, async () => {
  const count = 66
  const cohort = await Cohort.gather(count, termsOf(2), 'large')
  const vectors = randomVectors(count, 3, cohort.random)
  const lost = [3, 17, 40, 41, 65]
  const sum = await cohort.run(vectors, { beforeVector: lost, beforeOpening: [5, 6] })
  assert.deepEqual(sum, sumOf(vectors.filter((_, place) => !lost.includes(place))))
  assert.ok(cohort.members[0]!.roster!.neighbourhoods.of(0).length < count - 1)
})
