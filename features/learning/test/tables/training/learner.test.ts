// The loops of a training, against a network in 64 bits on the inputs that a prediction gets.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { layersOf } from '../../../src/network.ts'
import { SeededRandom } from '../../../src/seeded-random.ts'
import { expand, inputCount, type TableSchema } from '../../../src/tables/schema.ts'
import { Learner, shapeOf } from '../../../src/tables/training/learner.ts'
import { SparseRows } from '../../../src/tables/training/sparse-rows.ts'

const number = { kind: 'number', name: 'x', mean: 0, scale: 1 } as const
const inputs: TableSchema['inputs'] = [
  { ...number, hasGaps: true, edges: [-1, -0.5, 0.2, 0.5, 1, 2], bound: 3 },
  { kind: 'category', name: 'town', categories: ['a', 'b'] },
  { kind: 'cycle', name: 'x', date: {}, period: 'week', points: 3 },
  { ...number, hasGaps: false, edges: [-1, 0.5, 1] },
]
const rows = [
  [0.3, 0, 0.25, -2, 0],
  [Number.NaN, -1, Number.NaN, Number.NaN, 2],
  [4, 1, 2.5, 0.5, 1],
  [-4, 1, 3, 0.7, 1],
]
const slice = { codes: Float32Array.from(rows.flat()), count: rows.length, stride: 5 }
const width = inputCount({ inputs, target: number })
const dense = expand({ inputs, target: number }, slice, new Float32Array(rows.length * width))
const inputsIn = (row: number) => [...dense.subarray(row * width, (row + 1) * width)]
const sumOf = (values: readonly number[]) => values.reduce((sum, one) => sum + one)

function assertNear(found: number, expected: number): void {
  assert.ok(Math.abs(found - expected) < 1e-4, `${found} is not ${expected}`)
}

function lossOf(shape: number[], weights: Float64Array, isSquare: boolean): number {
  const losses = rows.map((row, index) => {
    let values = inputsIn(index)
    for (const { outputs, matrixAt, biasAt } of layersOf(shape)) {
      const taken = values.map((one) =>
        matrixAt === 0 ? one : isSquare ? one * one : Math.max(0, one),
      )
      values = Array.from(weights.subarray(biasAt, biasAt + outputs), (bias, unit) =>
        taken.reduce((sum, one, at) => sum + one * weights[matrixAt + at * outputs + unit]!, bias),
      )
    }
    if (values.length === 1) return (values[0]! - row[4]!) ** 2 / 2
    return Math.log(sumOf(values.map(Math.exp))) - values[row[4]!]!
  })
  return sumOf(losses)
}

function assertSlopes(hidden: number, activation?: 'square'): void {
  const random = new SeededRandom(3)
  for (const target of [number, { kind: 'classes', name: 'y', classes: [...'abcde'] } as const]) {
    const learner = new Learner(new SparseRows({ inputs, target }), hidden, activation)
    const shape = shapeOf({ inputs, target }, { hidden, hasBins: true })
    const weights = Float64Array.from({ length: learner.size }, () => random.normal() / 4)
    const gradient = new Float64Array(learner.size)
    learner.rows.read(slice)
    learner.setWeights(weights)
    for (const _ of ['once', 'again']) {
      learner.addGradients()
      learner.moveGradients(gradient.fill(0))
    }
    const loss = (at: number, step: number) =>
      lossOf(shape, weights.with(at, weights[at]! + step), activation === 'square')
    assertNear(sumOf([...learner.losses]), loss(0, 0))
    for (const [at, slope] of gradient.entries())
      assertNear(slope, (loss(at, 1e-6) - loss(at, -1e-6)) / 2e-6)
  }
}

function assertEachModel(): void {
  assertSlopes(0)
  assertSlopes(5)
  assertSlopes(4, 'square')
}

test('gradients are the slopes of the loss', assertEachModel)

test('a layer may be wider than the registers', { tags: ['slow'] }, () => assertSlopes(40))

test('gradients are the same without WebAssembly', () => {
  const kept = Object.getOwnPropertyDescriptor(globalThis, 'WebAssembly')!
  Reflect.deleteProperty(globalThis, 'WebAssembly')
  try {
    assertEachModel()
  } finally {
    Object.defineProperty(globalThis, 'WebAssembly', kept)
  }
})

test('clipping knows the norm of all inputs of a row', () => {
  const sparse = new SparseRows({ inputs, target: number })
  sparse.read(slice)
  for (const row of rows.keys())
    assertNear(sparse.squaresOf(row), 1 + sumOf(inputsIn(row).map((one) => one * one)))
})
