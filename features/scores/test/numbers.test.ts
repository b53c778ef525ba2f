// Quantising, drawing and the confidence interval.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { levelModel } from '@myelin/fixtures/learning/score-samples'
import { type TableModel, tableOfRows } from '@myelin/learning/tables'
import { SeededRandom } from '@myelin/testkit'
import { drawSamples } from '../src/draw.ts'
import { confidenceInterval } from '../src/interval.ts'
import { quantiseModel } from '../src/quantise.ts'
import { noClass, rightOf, witnessOf, wordsOf } from '../src/statement.ts'

const { schema, network } = levelModel()
const names = (length: number) => Array.from({ length }, (_, at) => `name ${at}`)
const draw = (rows: object[], count = 100, random = new SeededRandom(1n)) =>
  drawSamples(tableOfRows('rows', rows), { schema, count, random })

test('the interval is that of binomtest in SciPy', () => {
  for (const [right, samples, low, high] of [
    [0, 10, 0, 0.3084971078],
    [10, 10, 0.6915028922, 1],
    [96, 100, 0.9007428433, 0.988995506],
    [1, 100, 0.000253146, 0.0544593854],
    [9000, 10_000, 0.8939531001, 0.9058127883],
  ] as const) {
    const found = confidenceInterval(right, samples)
    assert.ok(Math.abs(found.low - low) + Math.abs(found.high - high) < 1e-8, `${right}`)
  }
})

test('a model that does not fit is refused with the limit', () => {
  const withClasses = (classes: string[]) =>
    ({ ...schema, target: { kind: 'classes', name: 'y', classes } }) as const
  const withCategories = (categories: string[]) =>
    ({ ...schema, inputs: [{ kind: 'category', name: 'x', categories }] }) as const
  const cases: [Partial<TableModel>, RegExp][] = [
    [
      { schema: { ...schema, target: { kind: 'number', name: 'y', mean: 0, scale: 1 } } },
      /predicts a number/,
    ],
    [{ schema: withClasses(names(11)) }, /11 classes, and proofs take 2 to 10/],
    [{ schema: withCategories(names(65)) }, /65 inputs, and proofs take at most 64/],
    [{ schema: withCategories(['x'.repeat(20_000)]) }, /over 16384 bytes/],
    [
      { network: { shape: [1, 1, 2], weights: new Float32Array(6) } },
      /hidden layers.*--activation none/,
    ],
    [{ network: { ...network, weights: Float32Array.of(1, 2, 3, Number.NaN) } }, /not finite/],
  ]
  for (const [change, message] of cases)
    assert.throws(() => quantiseModel({ schema, network, ...change }), {
      code: 'SCORE_MODEL',
      message,
    })
})

test('classes that a model lacks take no sample from it, and a tie counts for none', () => {
  const rightWith = (weights: number[], inputs: number[], label: number) => {
    const bytes = quantiseModel({
      schema,
      network: { ...network, weights: Float32Array.from(weights) },
    })
    assert.ok(bytes.every((byte) => Number.isInteger(byte) && byte >= 0 && byte < 256))
    return rightOf(witnessOf(bytes, wordsOf([{ inputs, label }])))
  }
  assert.equal(rightWith([-1, 1, 0, 0], [-511], 0), 1)
  assert.equal(rightWith([1, 0, -100, 100], [511], 1), 1)
  // The bias of 1 is passed at half a deviation, which is 16 steps.
  assert.deepEqual(
    [15, 17].map((input) => rightWith([0, 2, 1, 0], [input], 1)),
    [0, 1],
  )
  for (const label of [0, 1]) assert.equal(rightWith([3, 3, 1, 1], [40], label), 0)
})

test('rows without a class are left out, and an unknown class counts against the model', async () => {
  const rows = [
    { level: 11, state: 'high' },
    { level: 5, state: null },
    { level: -1e30, state: 'off' },
    { level: null, state: 'low' },
  ]
  assert.deepEqual(await draw(rows), [
    { inputs: [16], label: 1 },
    { inputs: [-511], label: noClass },
    { inputs: [0], label: 0 },
  ])
  await assert.rejects(draw([{ level: 1 }]), /column "state": the model predicts this column/)
  await assert.rejects(draw([{ level: 1, state: null }]), /no row has a class/)
  await assert.rejects(draw([{ state: 'low' }]), /the column "level" is missing/)
})

test('each row is drawn as often as any other, and never twice', async () => {
  const rows = [0, 1, 2, 3].map((at) => ({ level: 10 + at / 16, state: 'low' }))
  const [counts, random] = [[0, 0, 0, 0], new SeededRandom(2n)]
  for (let turn = 0; turn < 400; turn += 1) {
    const drawn = (await draw(rows, 2, random)).map(({ inputs }) => inputs[0]!)
    assert.equal(new Set(drawn).size, 2)
    for (const at of drawn) counts[at]! += 1
  }
  // 200 are expected, with a deviation of 10.
  assert.ok(
    counts.every((count) => Math.abs(count - 200) < 35),
    `${counts}`,
  )
})
