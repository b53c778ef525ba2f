// FROST(Ed25519, SHA-512): the rounds of RFC 9591 appendix E.1, and keys without a dealer, whose
// signatures OpenSSL verifies.

import assert from 'node:assert/strict'
import { createPublicKey, verify } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { hexEncode, type Random } from '@myelin/base'
import { encodeSpki } from '@myelin/crypto'
import { aggregateFrost, FrostDealer, FrostNonces, isFrostDeal } from '@myelin/crypto/frost'
import { SeededRandom, sharedPath, skipWithout, verifies } from '@myelin/testkit'
import { hex } from './hex.ts'

const folder = 'vectors/frost-rfc9591'
/** The point of order 4 with y = 0. */
const smallPoint = new Uint8Array(32)

function replaying(...values: string[]): Random {
  return {
    fill: (bytes: Uint8Array) => {
      bytes.set(hex(values.shift() as string))
      return bytes
    },
  } as Random
}

function unwrap<Value>(result: { ok: true; value: Value } | { ok: false; fault: string }): Value {
  assert.ok(result.ok, result.ok ? '' : result.fault)
  return result.value
}

test('both rounds and the signature are those of RFC 9591', { skip: skipWithout(folder) }, () => {
  verifies('R204')
  const file = join(sharedPath(folder) as string, 'frost-ed25519-sha512.json')
  const vector = JSON.parse(readFileSync(file, 'utf8'))
  const { inputs, round_one_outputs: one, round_two_outputs: two } = vector
  const publicKey = hex(inputs.group_public_key)
  // The RFC lists no verifying shares. They are only read to find who has spoiled a signature.
  const group = { threshold: 2, publicKey, verifyingShares: [publicKey, publicKey, publicKey] }
  const signers = (one.outputs as Record<string, string>[]).map((output) => {
    const member = Number(output.identifier)
    const share = { member, secret: hex(inputs.participant_shares[member - 1].participant_share) }
    const random = replaying(
      output.hiding_nonce_randomness as string,
      output.binding_nonce_randomness as string,
    )
    const nonces = new FrostNonces(share, random)
    assert.equal(hexEncode(nonces.commitment.hiding), output.hiding_nonce_commitment)
    assert.equal(hexEncode(nonces.commitment.binding), output.binding_nonce_commitment)
    return { share, nonces }
  })
  const message = hex(inputs.message)
  const commitments = signers.map(({ nonces }) => nonces.commitment)
  const shares = signers.map(({ share, nonces }) =>
    unwrap(nonces.sign({ group, share }, commitments, message)),
  )
  assert.deepEqual(
    shares.map((share) => hexEncode(share)),
    two.outputs.map((output: Record<string, string>) => output.sig_share),
  )
  const signature = unwrap(aggregateFrost(group, { commitments, shares }, message))
  assert.equal(hexEncode(signature), vector.final_output.sig)
})

test('a key without a dealer signs for OpenSSL, and each wrong input names its member', {
  tags: ['slow'],
}, () => {
  verifies('R204')
  const random = new SeededRandom('frost')
  const numbers = [1, 2, 3]
  const dealers = numbers.map(
    (member) => new FrostDealer({ member, members: 3, threshold: 2 }, random),
  )
  const [first] = dealers as [FrostDealer]
  const deals = dealers.map(({ deal }) => deal)
  const { points, proof } = first.deal
  assert.equal(isFrostDeal(first.deal, 1, 2), true)
  assert.equal(isFrostDeal({ points, proof: proof.subarray(1) }, 1, 2), false)
  assert.equal(isFrostDeal({ points: [...points, ...points], proof }, 1, 2), false)
  assert.equal(isFrostDeal({ points: points.with(1, smallPoint), proof }, 1, 2), false)
  const copied = first.share(deals.with(2, first.deal))
  assert.deepEqual(copied, { ok: false, fault: 'deal_invalid', member: 3 })

  const dealt = dealers.map((dealer) => unwrap(dealer.share(deals)))
  const secretsFor = (to: number) =>
    new Map(
      numbers.flatMap((from) => (from === to ? [] : [[from, dealt[from - 1]?.get(to)]])),
    ) as Map<number, Uint8Array>
  for (const wrong of [dealt[1]?.get(3) as Uint8Array, new Uint8Array(31), new Uint8Array(32)])
    assert.deepEqual(first.finish(deals, secretsFor(1).set(2, wrong)), {
      ok: false,
      fault: 'key_share_invalid',
      member: 2,
    })
  const keys = dealers.map((dealer, at) => unwrap(dealer.finish(deals, secretsFor(at + 1))))
  const [{ group }] = keys as [(typeof keys)[number]]
  for (const key of keys) assert.deepEqual(key.group, group)

  const message = Uint8Array.of(1, 2, 3)
  const signers = keys.slice(1).map((key) => ({ key, nonces: new FrostNonces(key.share, random) }))
  const commitments = signers.map(({ nonces }) => nonces.commitment)
  const shares = signers.map(({ key, nonces }) => unwrap(nonces.sign(key, commitments, message)))
  const signature = unwrap(aggregateFrost(group, { commitments, shares }, message))
  const spki = Buffer.from(encodeSpki('ed25519', group.publicKey))
  const publicKey = createPublicKey({ key: spki, format: 'der', type: 'spki' })
  assert.equal(verify(null, message, publicKey, signature), true)

  for (const wrong of [shares[0] as Uint8Array, new Uint8Array(31), new Uint8Array(32).fill(255)])
    assert.deepEqual(
      aggregateFrost(group, { commitments, shares: shares.with(1, wrong) }, message),
      {
        ok: false,
        fault: 'share_invalid',
        member: 3,
      },
    )
  const spoiled = commitments.map((one) => ({
    ...one,
    hiding: one.member === 3 ? smallPoint : one.hiding,
  }))
  assert.deepEqual(aggregateFrost(group, { commitments: spoiled, shares }, message), {
    ok: false,
    fault: 'commitment_invalid',
    member: 3,
  })
  assert.throws(() =>
    aggregateFrost(group, { commitments: commitments.slice(1), shares: shares.slice(1) }, message),
  )
  assert.deepEqual(first.finish([], new Map()), {
    ok: false,
    fault: 'key_share_invalid',
    member: 2,
  })
  for (const dealer of dealers) dealer[Symbol.dispose]()
  for (const { key, nonces } of signers) {
    const beside = new FrostNonces(key.share, random)
    const withStranger = [beside.commitment, { ...beside.commitment, member: 9 }]
    assert.deepEqual(beside.sign(key, withStranger, message), {
      ok: false,
      fault: 'commitments_invalid',
    })
    assert.deepEqual(nonces.sign(key, commitments, message), { ok: false, fault: 'nonces_used' })
    for (const copies of [1, 2]) {
      const alone = new FrostNonces(key.share, random)
      const list = Array.from({ length: copies }, () => alone.commitment)
      assert.deepEqual(alone.sign(key, list, message), { ok: false, fault: 'commitments_invalid' })
    }
  }
})
