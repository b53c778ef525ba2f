// Static keys of P-256 in 32 bytes, beside the ECDH of Node.js.

import assert from 'node:assert/strict'
import { createECDH } from 'node:crypto'
import { test } from 'node:test'
import { inspect } from 'node:util'
import { SeededRandom } from '@myelin/testkit'
import { isP256Static, P256StaticKey, p256PointOf } from '../src/public-keys/p256-static.ts'
import { X25519KeyPair } from '../src/public-keys/x25519.ts'

const random = new SeededRandom('static keys')

test('two static keys agree on the secret of ECDH, also after one was stored', () => {
  using one = P256StaticKey.generate(random)
  using other = P256StaticKey.generate(random)
  using stored = P256StaticKey.fromSecret(one.exportSecret())
  const ecdh = createECDH('prime256v1')
  ecdh.setPrivateKey(other.exportSecret())
  const expected = ecdh.computeSecret(Buffer.concat([Buffer.of(2), one.publicKey]))
  assert.deepEqual(stored.agree(other.publicKey), new Uint8Array(expected))
  assert.deepEqual(p256PointOf(other.publicKey), new Uint8Array(ecdh.getPublicKey()))
  assert.doesNotMatch(inspect(one), /\d\d, /)
})

test('a key of X25519, no point, and a secret whose point does not fit are refused', () => {
  using key = P256StaticKey.generate(random)
  using classic = X25519KeyPair.generate(random)
  for (const wrong of [classic.publicKey, new Uint8Array(32).fill(255), new Uint8Array(0)])
    assert.equal(key.agree(wrong), undefined)
  assert.equal(isP256Static(classic.publicKey), false)
  // The base point has an odd y (SEC 2 §2.4.2).
  const one = new Uint8Array(32).with(31, 1)
  assert.throws(() => P256StaticKey.fromSecret(one), { code: 'CRYPTO_KEY_INVALID' })
})
