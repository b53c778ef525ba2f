// Envelopes that are signed together: each proves itself in any order, and none can be changed, moved or lent to another.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { equalBytes } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { MerkleFrontier, verifyEd25519 } from '@myelin/crypto'
import {
  AgentKeys,
  type BatchedEnvelope,
  batchLeaf,
  claimOfBatch,
  openEnvelope,
  sealBatch,
  splitBatched,
  VerifiedBatches,
} from '@myelin/identity'
import { verifies } from '@myelin/testkit'
import { decodeEnvelope, type Message } from '@myelin/wire'
import * as fc from 'fast-check'
import { batchSigningBytes } from '../src/mail/signed-batch.ts'

verifies('R032')

const [ann, ben] = [AgentKeys.generate(systemRandom), AgentKeys.generate(systemRandom)]
const counts = fc.integer({ min: 2, max: 64 })

function messagesOf(count: number, by = ann): Message[] {
  return Array.from({ length: count }, (_, i) => ({
    version: 1,
    id: new Uint8Array(16).fill(i),
    from: by.publicKey,
    to: ben.publicKey,
    type: 'data',
    timestampMs: 1_700_000_000_000,
    payload: new Uint8Array(i),
  }))
}

/** What a receiver does with the bytes that came in. */
function isTaken(batches: VerifiedBatches, { proof, envelope }: BatchedEnvelope): boolean {
  const split = splitBatched(Buffer.concat([proof, envelope]))
  const decoded = split.ok ? decodeEnvelope(split.value.envelope) : split
  if (!split.ok || !decoded.ok) return false
  const leaf = batchLeaf(split.value.envelope)
  return batches.check(claimOfBatch(decoded.value, { proof: split.value.proof, leaf }))
}

test('the envelopes of a batch prove themselves in any order, whatever came before', {
  tags: ['slow'],
}, async () => {
  const orders = counts.chain((count) =>
    fc.shuffledSubarray(
      Array.from({ length: count }, (_, i) => i),
      { minLength: 1 },
    ),
  )
  await fc.assert(
    fc.property(counts, orders, (count, order) => {
      const sealed = sealBatch(messagesOf(count), ann)
      const batches = new VerifiedBatches(4)
      for (const i of order) {
        const one = sealed[i % count] as BatchedEnvelope
        assert.ok(isTaken(batches, one), `${i} of ${count}`)
        assert.ok(isTaken(new VerifiedBatches(1), one))
      }
    }),
  )
})

test('the tree is that of RFC 6962, and its root is what is signed', () => {
  for (let count = 2; count <= 64; count += 1) {
    const sealed = sealBatch(messagesOf(count), ann)
    const tree = new MerkleFrontier()
    for (const { envelope } of sealed) tree.append(batchLeaf(envelope))
    const signed = batchSigningBytes(count, tree.head().root)
    const [{ envelope }] = sealed as [BatchedEnvelope]
    assert.ok(verifyEd25519(ann.publicKey, signed, envelope.subarray(-64)), `${count}`)
  }
})

test('no byte of a proof or an envelope can be changed, whether the batch is known or not', {
  tags: ['slow'],
}, async () => {
  await fc.assert(
    fc.property(
      counts,
      fc.nat(),
      fc.nat(),
      fc.integer({ min: 1, max: 255 }),
      (count, i, at, by) => {
        const sealed = sealBatch(messagesOf(count), ann)
        const batches = new VerifiedBatches(4)
        for (const one of sealed.slice(0, at % (count + 1))) isTaken(batches, one)
        const { proof, envelope } = sealed[i % count] as BatchedEnvelope
        const bytes = Buffer.concat([proof, envelope])
        const place = at % bytes.length
        bytes[place] = (bytes[place] as number) ^ by
        const split = splitBatched(bytes)
        assert.ok(!split.ok || !isTaken(batches, split.value), `byte ${place} of ${i % count}`)
        assert.ok(!split.ok || !isTaken(new VerifiedBatches(1), split.value))
      },
    ),
    { numRuns: 1000 },
  )
})

test('a proof serves no other envelope, no other sender and no other batch', () => {
  const batches = new VerifiedBatches(4)
  const [first, second, last] = sealBatch(messagesOf(3), ann) as [
    BatchedEnvelope,
    BatchedEnvelope,
    BatchedEnvelope,
  ]
  const [other] = sealBatch(messagesOf(3, ben), ben) as [BatchedEnvelope]
  for (const isKnown of [false, true]) {
    assert.equal(isTaken(batches, { proof: first.proof, envelope: second.envelope }), false)
    assert.equal(isTaken(batches, { proof: last.proof, envelope: first.envelope }), false)
    assert.equal(isTaken(batches, { proof: first.proof, envelope: other.envelope }), false)
    // Ben's envelope with the signature of Ann's batch.
    const envelope = new Uint8Array(other.envelope)
    envelope.set(first.envelope.subarray(-64), envelope.length - 64)
    assert.equal(isTaken(batches, { proof: first.proof, envelope }), false)
    assert.equal(openEnvelope(first.envelope).ok, false)
    if (!isKnown) assert.ok(isTaken(batches, second))
  }
})

test('what cannot be a proof is refused, and what can is cut at its end', async () => {
  const malformed = { ok: false, fault: 'batch_malformed' }
  for (const head of [[], [0, 0], [1, 0], [65, 0], [3, 3], [2, 0]])
    assert.deepEqual(splitBatched(Uint8Array.from(head)), malformed)
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 400 }), (bytes) => {
      const split = splitBatched(bytes)
      if (!split.ok) return
      const { proof, envelope } = split.value
      assert.ok(equalBytes(Buffer.concat([proof, envelope]), bytes))
      assert.ok(proof.length <= 2 + 6 * 32 && envelope.length > 64)
    }),
    { numRuns: 1000 },
  )
})

test('another thread verifies a batch, and what does not belong to it is refused', async () => {
  const batches = new VerifiedBatches(4)
  const claims = sealBatch(messagesOf(20), ann).map(({ proof, envelope }) => {
    const decoded = decodeEnvelope(envelope)
    assert.ok(decoded.ok)
    return claimOfBatch(decoded.value, { proof, leaf: batchLeaf(envelope) })
  })
  const forged = claims.map((claim) => ({ ...claim, leaf: new Uint8Array(32) }))
  const both = [...claims, ...forged].map((claim) => batches.checkApart(claim))
  assert.deepEqual(await Promise.all(both), [...claims.map(() => true), ...forged.map(() => false)])
  assert.ok(claims.every((claim) => batches.knows(claim)))
})
