import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Ed25519KeyPair } from '@myelin/crypto'
import { proveVrf, verifyVrf } from '@myelin/crypto/vrf'
import { SeededRandom } from '@myelin/testkit'

const random = new SeededRandom('vrf')
const suite = 'edwards25519-sha512-ell2'

test('an agent proves random values with the key of its signatures', () => {
  const secret = random.fill(new Uint8Array(32))
  const input = Uint8Array.of(1, 2, 3)
  const { publicKey, proof, output } = proveVrf(suite, secret, input)
  assert.deepEqual(publicKey, Ed25519KeyPair.fromSeed(secret).publicKey)
  assert.deepEqual(verifyVrf(suite, publicKey, input, proof), output)
  assert.equal(verifyVrf(suite, publicKey, Uint8Array.of(1, 2), proof), undefined)
  const other = proveVrf(suite, random.fill(new Uint8Array(32)), input)
  assert.equal(verifyVrf(suite, other.publicKey, input, proof), undefined)
})

test('keys for which every value would be right, and proofs of other lengths, are refused', () => {
  const input = new Uint8Array(0)
  const { publicKey, proof } = proveVrf(suite, new Uint8Array(32).fill(5), input)
  const identity = new Uint8Array(32).with(0, 1)
  for (const key of [identity, new Uint8Array(32), new Uint8Array(31)])
    assert.equal(verifyVrf(suite, key, input, proof), undefined)
  for (const changed of [proof.subarray(1), new Uint8Array(80), new Uint8Array(80).fill(255)])
    assert.equal(verifyVrf(suite, publicKey, input, changed), undefined)
})

test('a response beyond the order of the group is refused, though it stands for the same number', () => {
  const input = new Uint8Array(0)
  const { publicKey, proof } = proveVrf(suite, new Uint8Array(32).fill(5), input)
  // RFC 8032 §5.1
  const order = 2n ** 252n + 27742317777372353535851937790883648493n
  const response = proof.subarray(48).reduceRight((sum, byte) => (sum << 8n) | BigInt(byte), 0n)
  const larger = proof.map((byte, i) =>
    i < 48 ? byte : Number(((response + order) >> BigInt(8 * (i - 48))) & 255n),
  )
  assert.equal(verifyVrf(suite, publicKey, input, larger), undefined)
})
