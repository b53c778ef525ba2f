// Vectors of many pieces and slices, beside arithmetic with BigInt and the keystream of AES-GCM in one piece, which is
// how released workers make their masks.

import assert from 'node:assert/strict'
import { createCipheriv } from 'node:crypto'
import { test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import { SeededRandom } from '@myelin/testkit'
import { changeWidth } from '../../src/own-model/hiding.ts'
import { changeOf, changeToWords, withSum } from '../../src/own-model/model-change.ts'
import { valuesOf } from '../../src/own-model/tensor-values.ts'
import { toFixedPoint, toFixedPointInPlace } from '../../src/secure-aggregation/fixed-point.ts'
import { atOnce, inTurns, sliceLength } from '../../src/secure-aggregation/long-work.ts'
import { addTerms, wordsOf } from '../../src/secure-aggregation/masks.ts'
import { pieceWords } from '../../src/secure-aggregation/word-adder.ts'
import type { Tensor } from '../../src/tensors/safetensors.ts'

const random = new SeededRandom('long vectors')
const randomWords = (length: number) => wordsOf(random.fill(new Uint8Array(4 * length)))

function numbersOf(words: Uint32Array, width: number): bigint[] {
  return Array.from({ length: words.length / width }, (_, at) =>
    words
      .subarray(at * width, (at + 1) * width)
      .reduceRight((number, word) => (number << 32n) | BigInt(word), 0n),
  )
}

for (const width of [1, 2, 4, 6])
  test(`masks and vectors of several pieces add up as numbers of ${width} words`, () => {
    const length = width * (Math.ceil((2 * pieceWords) / width) + 3)
    const [sum, words, seed] = [
      randomWords(length),
      randomWords(length),
      new Uint8Array(32).fill(7),
    ]
    // Carries run through all words of these.
    sum.fill(2 ** 32 - 1, 0, width).fill(0, width, 2 * width)
    const cipher = createCipheriv('aes-256-gcm', seed, new Uint8Array(12))
    const mask = wordsOf(new Uint8Array(cipher.update(new Uint8Array(4 * length))))
    const [before, others, masks] = [sum, words, mask].map((one) => numbersOf(one, width))
    for (const sign of [1, -1] as const) {
      const result = sum.slice()
      const terms = [
        { words, sign },
        { seed, sign: -sign as 1 | -1 },
      ]
      atOnce(addTerms(result, terms, width))
      const expected = before!.map((one, at) =>
        BigInt.asUintN(32 * width, one + BigInt(sign) * (others![at]! - masks![at]!)),
      )
      assert.deepEqual(numbersOf(result, width), expected)
    }
  })

test('a value has the same two words in its own memory as in new memory', () => {
  const sizes = Array.from({ length: 70 }, (_, at) => 2 ** (at - 32))
  const values = [
    0,
    ...sizes.flatMap((size) => [size * (random.u32() / 2 ** 32), -size * (random.u32() / 2 ** 32)]),
  ]
  const own = Float64Array.from(values, (value) => value / 4)
  assert.ok(toFixedPointInPlace(own, 4, 2 ** 37))
  for (const [value, most] of [
    [3, 2],
    [-(2 ** 30), 2 ** 29],
    [Number.NaN, 1],
  ] as const)
    assert.equal(toFixedPointInPlace(Float64Array.of(value), 1, most), false)
  const [ours, theirs] = [new Uint32Array(own.buffer), toFixedPoint(values, 2)]
  const released = numbersOf(theirs, 2)
  for (const [at, number] of numbersOf(ours, 2).entries()) {
    const isHalf = Math.abs((values[at]! * 2 ** 24) % 1) === 0.5
    assert.ok(number === released[at] || (isHalf && number === released[at]! - 1n), `${values[at]}`)
  }
})

function modelOf(step: number): Map<string, Tensor> {
  const tensor = (type: Tensor['type'], values: Float32Array | Float64Array | Int32Array) => {
    return { type, shape: [values.length], data: new Uint8Array(values.buffer) }
  }
  const large = new Float32Array(2 * sliceLength + 5).map((_, at) => (at % 1_000) / 1_000 + step)
  large[1] = Number.NEGATIVE_INFINITY
  return new Map([
    ['c', tensor('F64', Float64Array.of(-1 - step, step))],
    ['a', tensor('F32', large)],
    ['b', tensor('I32', Int32Array.of(7 + 1_024 * step))],
  ])
}

test('the sum of a large model gives the weighted mean, in slices and in its own memory', () => {
  const model = modelOf(0)
  const [sum, other] = [1, 3].map((examples) =>
    changeToWords(changeOf(modelOf(examples / 8), model), model, { examples, members: 2 }),
  ) as [Uint32Array, Uint32Array]
  atOnce(addTerms(sum, [{ words: other, sign: 1 }], changeWidth(2 * sliceLength)))
  const work = withSum(model, sum)
  assert.deepEqual([work.next().done, work.next().done], [false, false])
  const { tensors, beyond } = atOnce(work)
  assert.equal(beyond, undefined)
  for (const [name, tensor] of modelOf(10 / 32)) {
    const [found, wanted] = [valuesOf(tensors.get(name)!), valuesOf(tensor) as Float32Array]
    assert.ok(wanted.every((one, at) => one === found[at] || Math.abs(one - found[at]!) < 2e-7))
    assert.equal(tensors.get(name)!.data.buffer, sum.buffer)
  }
})

test('other work runs between the slices of a long vector, and can stop it', async () => {
  const stop = new AbortController()
  const sum = new Uint32Array(3 * sliceLength)
  const work = addTerms(sum, [{ words: new Uint32Array(sum.length).fill(1), sign: 1 }], 1)
  const adding = inTurns(work, { clock: systemClock, signal: stop.signal })
  stop.abort(new Error('stopped'))
  await assert.rejects(adding, /stopped/)
  assert.deepEqual([sum[0], sum.at(-1)], [1, 0])
})
