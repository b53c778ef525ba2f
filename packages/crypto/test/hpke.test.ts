// X-Wing and HPKE against two implementations of others: @noble/post-quantum and hpke.

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { utf8Encode } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import {
  encapsulateXWing,
  hpkeOverheadBytes,
  openHpke,
  sealHpke,
  XWingKeyPair,
  xWingCiphertextBytes,
} from '@myelin/crypto'
import { ml_kem768_x25519 as noble } from '@noble/post-quantum/hybrid.js'
import * as fc from 'fast-check'
import * as others from 'hpke'

const seed = Uint8Array.from({ length: 32 }, (_, i) => i * 7)
const context = { info: utf8Encode('mail from a to b'), ad: utf8Encode('beside it') }

test('a seed gives the key pair that others make of it', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ minLength: 32, maxLength: 32 }), (secret) => {
      assert.deepEqual(XWingKeyPair.fromSeed(secret).publicKey, noble.keygen(secret).publicKey)
    }),
    { numRuns: 20 },
  )
})

test('secrets agree with another implementation in both directions', () => {
  const theirs = noble.keygen(seed)
  const ours = XWingKeyPair.fromSeed(seed)
  const coins = createHash('sha512').update('coins').digest()
  const sent = noble.encapsulate(ours.publicKey, new Uint8Array(coins))
  assert.deepEqual(ours.decapsulate(sent.cipherText), sent.sharedSecret)
  const answer = encapsulateXWing(theirs.publicKey, systemRandom)
  assert.ok(answer)
  assert.deepEqual(noble.decapsulate(answer.ciphertext, theirs.secretKey), answer.sharedSecret)
})

test('what is sealed here opens with another implementation of HPKE, and the other way round', async () => {
  const suite = new others.CipherSuite(
    others.KEM_MLKEM768_X25519,
    others.KDF_HKDF_SHA256,
    others.AEAD_AES_256_GCM,
  )
  const theirs = await suite.DeserializePrivateKey(seed)
  const ours = XWingKeyPair.fromSeed(seed)
  const options = { info: context.info, aad: context.ad }
  for (const length of [0, 1, 1000, 70_000]) {
    const plaintext = new Uint8Array(length).fill(length)
    const sealed = sealHpke(ours.publicKey, plaintext, { ...context, random: systemRandom })
    assert.equal(sealed?.length, hpkeOverheadBytes + length)
    const [enc, rest] = [sealed.subarray(0, 1120), sealed.subarray(1120)]
    assert.deepEqual(await suite.Open(theirs, enc, rest, options), plaintext)
    const publicKey = await suite.DeserializePublicKey(ours.publicKey)
    const sent = await suite.Seal(publicKey, plaintext, options)
    const joined = Uint8Array.from([...sent.encapsulatedSecret, ...sent.ciphertext])
    assert.deepEqual(openHpke(ours, joined, context), plaintext)
  }
})

test('no changed byte, other context or other key opens it', () => {
  const ours = XWingKeyPair.fromSeed(seed)
  const sealed = sealHpke(ours.publicKey, utf8Encode('text'), { ...context, random: systemRandom })
  assert.ok(sealed)
  for (let at = 0; at < sealed.length; at += at > xWingCiphertextBytes - 40 ? 1 : 31) {
    const changed = sealed.with(at, (sealed[at] as number) ^ 4)
    assert.equal(openHpke(ours, changed, context), undefined, `byte ${at}`)
  }
  for (const length of [0, 31, 1120, sealed.length - 1])
    assert.equal(openHpke(ours, sealed.subarray(0, length), context), undefined)
  const other = utf8Encode('other')
  assert.equal(openHpke(ours, sealed, { ...context, info: other }), undefined)
  assert.equal(openHpke(ours, sealed, { ...context, ad: other }), undefined)
  assert.equal(openHpke(XWingKeyPair.fromSeed(seed.with(0, 1)), sealed, context), undefined)
})

test('a ciphertext that would make half of the secret known to all is refused', () => {
  const ours = XWingKeyPair.fromSeed(seed)
  const sealed = sealHpke(ours.publicKey, utf8Encode('text'), { ...context, random: systemRandom })
  assert.ok(sealed)
  // X25519 of a point of low order is zero, whoever computes it (RFC 7748 §6.1).
  const lowOrder = sealed.slice()
  lowOrder.fill(0, xWingCiphertextBytes - 32, xWingCiphertextBytes)
  assert.equal(ours.decapsulate(lowOrder.subarray(0, xWingCiphertextBytes)), undefined)
  assert.equal(openHpke(ours, lowOrder, context), undefined)
  assert.equal(ours.decapsulate(sealed), undefined, 'longer than a ciphertext')
})

test('a public key with a part that is none is refused', () => {
  const { publicKey } = XWingKeyPair.fromSeed(seed)
  const lowOrder = publicKey.slice()
  lowOrder.fill(0, 1184)
  const badLattice = publicKey.slice()
  badLattice.fill(0xff, 0, 3)
  for (const key of [lowOrder, badLattice, publicKey.subarray(1), new Uint8Array(0)]) {
    assert.equal(encapsulateXWing(key, systemRandom), undefined)
    assert.equal(sealHpke(key, seed, { ...context, random: systemRandom }), undefined)
  }
})
