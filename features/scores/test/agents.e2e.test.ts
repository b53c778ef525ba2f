// Agents with the real thread. Nothing is proved here; real-proof.e2e.test.ts does that.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { levelModel, levelTable, otherProof } from '@myelin/fixtures/learning/score-samples'
import { createAgent } from '@myelin/node'
import { encodeJson } from '../src/calls.ts'
import { challenge } from '../src/challenge.ts'
import { scoreWorker } from '../src/proving/worker.ts'

test('a peer that the owner has not allowed gets no proof', async () => {
  await using ann = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  await using bob = await createAgent({})
  await bob.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
  assert.equal(await ann.scores.commitment(), undefined)
  await assert.rejects(ann.scores.allow(bob.id, 1), /has no model/)
  assert.match((await ann.scores.commit(levelModel())).commitment, /^[0-9a-f]{64}$/)
  await assert.rejects(ann.scores.allow('bob' as never, 1), /agent id/)
  await assert.rejects(
    bob.scores.challenge(ann.id, levelTable(100), { atLeast: 0.9, target: 'state' }),
    {
      code: 'SCORE_REFUSED',
      message: /not_allowed/,
    },
  )
})

test('a true proof about other samples is refused', { tags: ['slow'] }, async () => {
  const [model, , right] = otherProof.publicInput
  const offer = { model, schema: JSON.stringify(levelModel().schema), proofsLeft: 1 }
  const replay = encodeJson({ ...offer, right: Number(right), proof: otherProof.proof })
  await using worker = scoreWorker()
  const parts = { ask: async () => replay, worker, random: systemRandom }
  await assert.rejects(challenge(parts, levelTable(100), { atLeast: 0.01, target: 'state' }), {
    code: 'SCORE_PROOF',
    message: /its proof is false/,
  })
})
