// What lets sites agree through sums alone.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { fromFixedPoint, toFixedPoint } from '../../../src/secure-aggregation/fixed-point.ts'
import { atOnce } from '../../../src/secure-aggregation/long-work.ts'
import { addTerms } from '../../../src/secure-aggregation/masks.ts'
import { readUnion, unionLength, writeUnion } from '../../../src/tables/survey/label-union.ts'
import { RowStore } from '../../../src/tables/training/row-store.ts'

test('numbers of several words add up as the numbers do, also under a mask', async () => {
  const numbers = fc.array(
    fc.integer().map((whole) => whole / 64),
    { minLength: 1, maxLength: 9 },
  )
  await fc.assert(
    fc.property(numbers, fc.constantFrom(2, 4, 16), fc.nat(), (values, width, seed) => {
      const mask = Uint32Array.from({ length: width }, (_, at) => Math.imul(seed, 2654435761 + at))
      const sum = mask.slice()
      for (const value of values)
        atOnce(addTerms(sum, [{ words: toFixedPoint([value], width), sign: 1 }], width))
      atOnce(addTerms(sum, [{ words: mask, sign: -1 }], width))
      assert.equal(
        fromFixedPoint(sum, width)[0],
        values.reduce((a, b) => a + b, 0),
      )
    }),
  )
  for (const value of [1e70, -1e70, 2 ** -150])
    assert.equal(fromFixedPoint(toFixedPoint([value], 16), 16)[0], value)
})

test('the sum of the lookup tables of sites gives all labels with their counts', async () => {
  const label = fc
    .string({ unit: 'binary', maxLength: 6 })
    .filter((text) => !text.startsWith('\ufeff'))
  const site = fc.array(fc.tuple(label, fc.integer({ min: 1, max: 1e9 })), { maxLength: 8 })
  await fc.assert(
    fc.property(fc.array(site, { maxLength: 4 }), (sites) => {
      const size = { cells: 48, bytes: 31, salt: 0 }
      const sum = new Float64Array(unionLength(size))
      const expected = new Map<string, number>()
      for (const counts of sites.map((entries) => new Map(entries))) {
        for (const [at, value] of writeUnion(counts, size).entries()) sum[at]! += value
        for (const [name, count] of counts) expected.set(name, count + (expected.get(name) ?? 0))
      }
      assert.deepEqual(readUnion(sum, size), expected)
    }),
    { numRuns: 30 },
  )
})

test('a lookup table that is too full or spoilt gives no labels', () => {
  const size = { cells: 8, bytes: 31, salt: 0 }
  const many = new Map(Array.from({ length: 60 }, (_, at) => [`label ${at}`, 1]))
  assert.equal(readUnion(writeUnion(many, size), size), undefined)
  const spoilt = writeUnion(new Map([['one', 3]]), size)
  spoilt[5]! += 1
  assert.equal(readUnion(spoilt, size), undefined)
})

test('each part gives back its rows in order, from memory or from the file', async () => {
  const parts = fc.array(fc.nat(3), { maxLength: 1500, size: 'max' })
  await fc.assert(
    fc.property(parts, fc.constantFrom(7, 700, 2000), (partOf, bufferRows) => {
      using store = new RowStore(2, 4, bufferRows)
      for (const [row, part] of partOf.entries()) store.add(part, Float32Array.of(row, -row))
      store.finish()
      for (const part of [0, 1, 2, 3])
        assert.deepEqual(
          [...store.slices(part).flatMap(({ codes }) => [...codes])],
          partOf.flatMap((one, row) => (one === part ? [row, -row] : [])),
        )
    }),
    { numRuns: 20 },
  )
})
