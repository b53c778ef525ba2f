// Products in GF(256) from FIPS 197 section 4.2, and the keystream of AES-256 in counter mode as
// node:crypto computes it.

import assert from 'node:assert/strict'
import { createCipheriv } from 'node:crypto'
import { test } from 'node:test'
import { SeededRandom } from '@myelin/testkit'
import * as fc from 'fast-check'
import { atOnce } from '../../src/secure-aggregation/long-work.ts'
import { addTerms, bytesOfWords, wordsOf } from '../../src/secure-aggregation/masks.ts'
import { combineShares, multiply, splitSecret } from '../../src/secure-aggregation/shamir.ts'

test('products in the field are those of FIPS 197', () => {
  assert.equal(multiply(0x57, 0x83), 0xc1)
  assert.equal(multiply(0x57, 0x13), 0xfe)
  for (const [factor, product] of [
    [2, 0xae],
    [4, 0x47],
    [8, 0x8e],
    [16, 0x07],
  ] as const)
    assert.equal(multiply(0x57, factor), product)
})

test('any shares up to the threshold restore a secret, and fewer do not', async () => {
  const random = new SeededRandom('shamir')
  await fc.assert(
    fc.property(
      fc.integer({ min: 2, max: 12 }),
      fc.integer({ min: 0, max: 8 }),
      (threshold, more) => {
        const secret = random.fill(new Uint8Array(32))
        const xs = Array.from({ length: threshold + more }, (_, index) => 255 - index)
        const shares = splitSecret(secret, { threshold, xs, random })
        shares.sort(() => random.u32() / 2 ** 32 - 0.5)
        assert.deepEqual(combineShares(shares.slice(0, threshold)), secret)
        assert.notDeepEqual(combineShares(shares.slice(0, threshold - 1)), secret)
      },
    ),
    { numRuns: 30, seed: 1 },
  )
})

test('a mask is the keystream of AES-256 in counter mode, and comes off again', () => {
  const seed = new Uint8Array(32).map((_, at) => at)
  const words = new Uint32Array(1_000)
  atOnce(addTerms(words, [{ seed, sign: 1 }], 1))
  const counter = Buffer.from('00000000000000000000000000000002', 'hex')
  const stream = createCipheriv('aes-256-ctr', seed, counter).update(Buffer.alloc(4_000))
  assert.deepEqual(bytesOfWords(words), new Uint8Array(stream))
  assert.deepEqual(wordsOf(new Uint8Array(stream)), words)
  atOnce(addTerms(words, [{ seed, sign: -1 }], 1))
  assert.deepEqual(words, new Uint32Array(1_000))
})
