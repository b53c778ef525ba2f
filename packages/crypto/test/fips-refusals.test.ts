// What this package does once OpenSSL reports FIPS mode. The tests of agents use a real provider.

import assert from 'node:assert/strict'
import { setFips } from 'node:crypto'
import { test } from 'node:test'
import {
  aead,
  Ed25519KeyPair,
  fasterAead,
  hasWasmAead,
  hmac,
  isFipsMode,
  MlKem768KeyPair,
  sha256,
  X25519KeyPair,
} from '@myelin/crypto'
import { VirtualClock } from '@myelin/testkit'
import { MlDsa87KeyPair } from '../src/public-keys/mldsa.ts'
import { P256KeyPair } from '../src/public-keys/p256.ts'

// Without a provider, whatever asks OpenSSL now fails. So a result would have come from beside it.
setFips(true)
const bytes = new Uint8Array(32)
const random = { fill: () => assert.fail('the provider has to generate keys') } as never

test('other algorithms are refused by name, and AES is chosen', () => {
  assert.equal(isFipsMode(), true)
  assert.throws(() => X25519KeyPair.generate({ fill: (into: Uint8Array) => into } as never), {
    code: 'CRYPTO_FIPS',
  })
  assert.throws(() => aead('chacha20-poly1305').seal(bytes, bytes.subarray(20), bytes, bytes), {
    code: 'CRYPTO_FIPS',
  })
  assert.equal(fasterAead({ clock: new VirtualClock() }), 'aes-256-gcm')
  assert.equal(hasWasmAead(), false)
})

test('no hash and no key comes from beside the provider', () => {
  const fromOpenssl = ({ code }: { code?: string }) => code !== 'ERR_ASSERTION'
  assert.throws(() => sha256(bytes, bytes), fromOpenssl)
  assert.throws(() => hmac('sha256', bytes, bytes), fromOpenssl)
  for (const Pair of [Ed25519KeyPair, P256KeyPair, MlKem768KeyPair, MlDsa87KeyPair])
    assert.throws(() => Pair.generate(random), fromOpenssl)
})
