// Proofs of results, and where readers go on.

import assert from 'node:assert/strict'
import { createHash, createPublicKey, verify } from 'node:crypto'
import { test } from 'node:test'
import { systemClock, systemRandom } from '@myelin/base/system'
import { AgentKeys } from '@myelin/identity'
import * as fc from 'fast-check'
import type { Position, QueueBackend } from '../src/backend.ts'
import { Job } from '../src/job.ts'
import { resume, withMark } from '../src/job-rules.ts'
import { checkResult, resultLeaf, signResults, taskDigest } from '../src/result-proof.ts'
import { Retrier } from '../src/retrier.ts'

const keys = AgentKeys.generate(systemRandom)
const task = taskDigest('queue', Uint8Array.of(1))
const idOf = (index: number) => index.toString(16).padStart(32, '0')
const leafOf = (index: number) => resultLeaf(idOf(index), 5, task, Uint8Array.of(index))
const hash = (...parts: Uint8Array[]) => createHash('sha256').update(Buffer.concat(parts)).digest()

/** RFC 6962 §2.1. */
function treeHash(leaves: Uint8Array[]): Uint8Array {
  if (leaves.length === 1) return hash(Uint8Array.of(0), ...leaves)
  const half = 2 ** Math.ceil(Math.log2(leaves.length) - 1)
  return hash(Uint8Array.of(1), treeHash(leaves.slice(0, half)), treeHash(leaves.slice(half)))
}

test('each result of a batch has a proof by the documented format, and no changed proof holds', async () => {
  const x = Buffer.from(keys.publicKey).toString('base64url')
  const key = createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' })
  const property = fc.property(
    fc.integer({ min: 1, max: 64 }),
    fc.nat(),
    fc.nat(),
    async (size, which, bit) => {
      const leaves = Array.from({ length: size }, (_, i) => leafOf(i))
      const index = which % size
      const proof = (await signResults(leaves, keys))[index] as Uint8Array
      const signed = Buffer.concat([
        Buffer.from('myelin job results 1'),
        Uint8Array.of(size),
        treeHash(leaves),
      ])
      assert.ok(verify(null, signed, key, proof.subarray(123, 187)))
      const terms = { id: idOf(index), task, result: Uint8Array.of(index) }
      assert.deepEqual(checkResult(proof, terms), {
        ok: true,
        value: { id: terms.id, worker: keys.agent, fence: 5 },
      })
      const changed = proof.map((byte, at) =>
        at === (bit >> 3) % proof.length ? byte ^ (1 << (bit & 7)) : byte,
      )
      for (const other of [changed, proof.subarray(0, bit % proof.length)])
        assert.equal(checkResult(other, terms).ok, false)
    },
  )
  await fc.assert(property, { seed: 44, numRuns: 100 })
})

test('a handle refuses a result that its keeper has changed, or taken from another job or input', async () => {
  const [proof] = await signResults([leafOf(1)], keys)
  const resultOf = (id: string, given: Uint8Array, result: Uint8Array) => {
    const end = { state: 'done', result, proof }
    const backend = { read: async () => ({ parts: [], end }) } as unknown as QueueBackend
    return new Job({
      id,
      queue: 'queue',
      task: given,
      backend,
      signer: { random: systemRandom, sign: () => assert.fail() },
      retrier: new Retrier(systemClock),
    }).result()
  }
  assert.equal(await resultOf(idOf(1), task, Uint8Array.of(1)), 1)
  await assert.rejects(resultOf(idOf(1), task, Uint8Array.of(2)), { code: 'JOB_PROTOCOL' })
  await assert.rejects(resultOf(idOf(2), task, Uint8Array.of(1)), { code: 'JOB_PROTOCOL' })
  await assert.rejects(resultOf(idOf(1), hash(task), Uint8Array.of(1)), { code: 'JOB_PROTOCOL' })
})

test('a reader that reads at any moments ends with the stored parts', async () => {
  const step = fc.record({ isNew: fc.boolean(), cut: fc.nat(), added: fc.nat(3), read: fc.nat(4) })
  const property = fc.property(fc.array(step, { maxLength: 200, size: 'max' }), (steps) => {
    let [stored, marks, fence] = [[] as string[], [] as readonly Position[], 1]
    let [seen, at] = [[] as string[], { fence: 0, index: 0 }]
    for (const { isNew, cut, added, read } of [
      ...steps,
      { isNew: false, cut: 0, added: 0, read: 1000 },
    ]) {
      if (isNew) fence += 1
      const index = isNew ? cut % (stored.length + 1) : stored.length
      stored = [
        ...stored.slice(0, index),
        ...Array.from({ length: added }, (_, i) => `${fence}.${index + i}`),
      ]
      marks = withMark(marks, { fence, index })
      if (read < 3) continue
      const from = resume(marks, stored.length, at)
      seen = [...seen.slice(0, from.index), ...stored.slice(from.index, from.index + read)]
      at = { fence: from.fence, index: seen.length }
      assert.deepEqual(seen, stored.slice(0, seen.length))
    }
    assert.deepEqual(seen, stored)
  })
  await fc.assert(property, { seed: 44, numRuns: 200 })
})
