// The coordinator chooses the weights, and with them where the arithmetic of a worker overflows and how it rounds.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  dataset,
  decodeTask,
  defaultPlan,
  encodeTask,
  plainBackend,
  planRound,
  SeededRandom,
  type TrainingOptions,
  train,
} from '@myelin/learning'
import { SeededRandom as SeededBytes } from '@myelin/testkit'
import { clippedGradient } from '../../src/digits/clipped-gradient.ts'
import { quantise } from '../../src/secure-aggregation/quantise.ts'

const trainers: Readonly<Record<string, Partial<TrainingOptions>>> = {
  vectors: {},
  'vectors with momentum': { momentum: 0.5 },
  'plain loops': { proximal: 1e-9 },
  'models on vectors': { optimiser: 'adamw' },
  'models on another backend': { backend: plainBackend },
}
const shape = [2, 2, 2, 2, 2]
const rates = { epochs: 1, learningRate: 1, momentum: 0 }

/** Unit 0 of each layer multiplies the first pixel by `gain`. Unit 1 passes the second one on. */
function weightsWith(gain: number): Float32Array {
  return Float32Array.from(shape.slice(1).flatMap(() => [gain, 0, 0, 1, 0, 0]))
}

function stepped(
  weights: Float32Array,
  pixels: readonly number[],
  options: Partial<TrainingOptions>,
) {
  const data = dataset(Uint8Array.from(pixels), new Uint8Array(pixels.length / 2).fill(1))
  const network = { shape, weights: weights.slice() }
  const privacy = { clip: 1, noise: 1e-9, random: new SeededBytes('noise') }
  train(network, data, { ...rates, batchSize: 8, random: new SeededRandom(1), privacy, ...options })
  return network.weights
}

for (const [name, options] of Object.entries(trainers)) {
  test(`an example whose gradient overflows counts as zero: ${name}`, () => {
    for (const gain of [1e10, 1e20, 3e38]) {
      const weights = weightsWith(gain)
      const both = stepped(weights, [0, 200, 255, 0], options)
      assert.ok(both.every(Number.isFinite), `${gain}`)
      // The mean is over two examples, so the one that is left counts half. AdamW does not care about sizes.
      const share = options.optimiser === undefined ? 0.5 : 1
      const alone = stepped(weights, [0, 200], options)
      const last = weights.length - 1
      assert.ok(Math.abs(alone[last]!) > 0.1)
      assert.ok(Math.abs(both[last]! - share * alone[last]!) < 1e-5, `${gain}`)
    }
  })

  if (options.optimiser === undefined)
    test(`rounding cannot keep an example and lose the noise: ${name}`, () => {
      // Both biases have neighbours at a distance of 1. The mean gradient is just above a half, with noise of 0.02.
      const weights = Float32Array.of(0, 0, 0, 0, 1.5 * 2 ** 23, 1.5 * 2 ** 23)
      const data = dataset(new Uint8Array(200), new Uint8Array(100))
      const privacy = { clip: 1, noise: 2, random: new SeededBytes('rounding') }
      const seen = new Set<number>()
      for (let run = 0; run < 30; run += 1) {
        const network = { shape: [2, 2], weights: weights.slice() }
        const how = { ...rates, learningRate: 1.001, batchSize: 100, random: new SeededRandom(1) }
        train(network, data, { ...how, privacy, ...options })
        seen.add(network.weights[4]!)
      }
      assert.equal(seen.size, 2)
    })
}

test('an example whose gradient overflows adds nothing to a sum of gradients', () => {
  const deep = [2, 2, 2, 2, 2, 2, 2, 2]
  const weights = Float32Array.from(deep.slice(1).flatMap(() => [3e38, 0, 0, 1, 0, 0]))
  const sumOf = (pixels: readonly number[]) => {
    const data = dataset(Uint8Array.from(pixels), Uint8Array.of(1, 0).slice(0, pixels.length / 2))
    return clippedGradient({ shape: deep, weights }, data, { clip: 10 })
  }
  assert.deepEqual(sumOf([0, 200, 255, 0]), sumOf([0, 200]))
})

test('a training that has overflowed leaves nothing behind for the next one', () => {
  const open = { privacy: undefined }
  const before = stepped(weightsWith(1), [255, 9], open)
  assert.ok(!stepped(weightsWith(3e38), [255, 9], open).every(Number.isFinite))
  assert.deepEqual(stepped(weightsWith(1), [255, 9], open), before)
})

test('a change that is no number is written as none', () => {
  const scale = { range: 2, examplesMax: 10, members: 3 }
  const wordsOf = (change: number) =>
    quantise(Float32Array.of(change), 5, { scale, random: new SeededBytes('words') })
  assert.deepEqual(wordsOf(Number.NaN), wordsOf(0))
})

test('a limit for gradients that is too small for 32-bit floats is refused', () => {
  const parameters = encodeTask(planRound(defaultPlan, 0)[0]!)
  for (const noise of [{ noise: 1 }, { sumNoise: 1 }]) {
    assert.ok(decodeTask({ ...parameters, ...noise, clip: 1e-6 }).ok)
    assert.ok(!decodeTask({ ...parameters, ...noise, clip: 1e-44 }).ok)
  }
})
