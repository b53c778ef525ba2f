// The constraints, with the witnesses of an honest prover and of cheats. They are checked without a proof.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as o1 from 'o1js'
import { circuitOf } from '../src/proving/circuit.ts'
import { rightOf, type Witness, weightCount, witnessOf, wordsOf } from '../src/statement.ts'

o1.setBackend('native')
const { commit, hashSamples, constrain, fieldsOf, claimType, witnessType } = circuitOf(o1)

const salt = o1.Field(7)

/** Class 0 has the largest weights there are and class 1 the least. Classes 2 and 3 are equal, and have the highest bias. */
const weights = Array.from({ length: weightCount }, (_, at) => {
  const place = Math.floor(at / 65)
  return at % 65 === 64 && place > 0 ? ([0, 0, 255, 255][place] ?? 0) : ([255, 0][place] ?? 128)
}).with(64, 254)
const all = (input: number) => Array<number>(64).fill(input)
const words = wordsOf([
  { inputs: all(0), label: 2 },
  { inputs: all(511), label: 1 },
  { inputs: all(511), label: 0 },
  { inputs: all(-511), label: 1 },
])
const honest = witnessOf(weights, words)

/** The claim is about `claimed`, and has the count of the witness. */
function check(witness: Witness<number>, claimed = honest, right = rightOf(witness)) {
  const known = fieldsOf(claimed)
  const claim = {
    model: commit(known.weights, salt),
    samples: hashSamples(known.words),
    right: o1.Field(right),
  }
  return o1.Provable.runAndCheck(() =>
    constrain(
      o1.Provable.witness(claimType, () => claim),
      o1.Provable.witness(o1.Field, () => salt),
      o1.Provable.witness(witnessType, () => fieldsOf(witness)),
    ),
  )
}

const winning = (at: number) => ({ ...honest, wins: honest.wins.with(at, 1) })

test('the largest scores fit, and the true count is accepted but no other', {
  tags: ['slow'],
}, async () => {
  assert.equal(rightOf(honest), 2)
  await check(honest)
  await assert.rejects(check(honest, honest, 3), /another count/)
})

test('another model and other samples are refused', { tags: ['slow'] }, async () => {
  await assert.rejects(check(witnessOf(weights.with(3, 254), words)), /another model/)
  await assert.rejects(check(witnessOf(weights, words.with(65 + 64, 0))), /other samples/)
})

test('a weight of 256 and a word of 2^16 are refused, although they have the same hashes', {
  tags: ['slow'],
}, async () => {
  // Class 1 begins at 65. Its weights 0, 1 pack like 256, 0.
  const claimed = witnessOf(weights.with(66, 1), words)
  await assert.rejects(
    check(witnessOf(weights.with(65, 256), words), claimed),
    /Constraint unsatisfied/,
  )
  const carried = words.with(0, 511 + 2 ** 16).with(1, 510)
  await assert.rejects(check({ ...honest, words: carried }), /Constraint unsatisfied/)
})

test('a tie, a lower score and the win of another class are refused', {
  tags: ['slow'],
}, async () => {
  await assert.rejects(check(winning(2)), /Constraint unsatisfied/)
  await assert.rejects(check(winning(10 + 1)), /Constraint unsatisfied/)
  await assert.rejects(check(winning(10)), /another label/)
})

test('a raised score is refused, also if it borrows from the next class', {
  tags: ['slow'],
}, async () => {
  const { scoresLow, scoresHigh } = honest
  await assert.rejects(
    check({ ...winning(2), scoresLow: scoresLow.with(2, scoresLow[2]! + 1) }),
    /other scores/,
  )
  const borrowed = {
    scoresHigh: scoresHigh.with(2, scoresHigh[2]! + 256),
    scoresLow: scoresLow.with(3, scoresLow[3]! - 1),
  }
  await assert.rejects(check({ ...winning(2), ...borrowed }), /Constraint unsatisfied/)
})
