// The X-Wing key that keeps its contexts in OpenSSL gives what node:crypto gives.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hexDecode } from '@myelin/base'
import { loadNodeFfi, systemRandom as random } from '@myelin/base/system'
import { encapsulateXWing, XWingKeyPair, xWingCiphertextBytes } from '@myelin/crypto'
import { busyXWingKey } from '@myelin/crypto/busy-xwing'

const seed = new Uint8Array(32).fill(9)
const pair = XWingKeyPair.fromSeed(seed)

test('it calls OpenSSL directly if this process may', () => {
  using key = busyXWingKey(seed, random)
  assert.equal(key instanceof XWingKeyPair, loadNodeFfi() === undefined)
})

test('it opens what was made for it, and gives the same as node:crypto for rubbish', () => {
  using key = busyXWingKey(seed, random)
  for (let i = 0; i < 50; i += 1) {
    const { ciphertext, sharedSecret } = encapsulateXWing(pair.publicKey, random) ?? assert.fail()
    assert.deepEqual(key.decapsulate(ciphertext), sharedSecret)
    const rubbish = random.fill(new Uint8Array(xWingCiphertextBytes))
    assert.deepEqual(key.decapsulate(rubbish), pair.decapsulate(rubbish))
  }
})

test('points of low order and wrong lengths are refused, and the key works after them', () => {
  using key = busyXWingKey(seed, random)
  const lowOrder = [
    '00'.repeat(32),
    `01${'00'.repeat(31)}`,
    'e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800',
    `ec${'ff'.repeat(31)}`,
  ].map((hex) => hexDecode(hex) as Uint8Array)
  const other = new Uint8Array(32).fill(5)
  for (const bad of [...lowOrder, ...[0, 31, 33, 5000].map((n) => new Uint8Array(n).fill(5))]) {
    assert.equal(key.curve.agree(bad), undefined)
    assert.equal(key.decapsulate(bad), undefined)
    assert.deepEqual(key.curve.agree(other), pair.curve.agree(other))
  }
})
