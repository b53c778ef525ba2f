import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createNetwork, RemoteStage, SeededRandom, splitWeights } from '@myelin/learning'
import { createAgent } from '@myelin/node'
import { verifies } from '@myelin/testkit'
import { startHelper, trainWithHelpers } from '../../../examples/pipeline/train.ts'

test('a network learns across agents, one of which is killed on the way', async () => {
  verifies('R296')
  const options = { examples: 400, epochs: 4, killAtBatch: 10 }
  const { accuracy, replayed } = await trainWithHelpers(options)
  // Ten classes: chance is 10 %.
  assert.ok(accuracy > 0.2, `${accuracy}`)
  assert.ok(replayed >= 72, `${replayed}`)
})

test('a helper computes only the layers that its policy allows', async () => {
  await using owner = await createAgent({ name: 'owner' })
  const helper = await startHelper(owner)
  try {
    const [weights] = splitWeights(createNetwork([784, 10], new SeededRandom(1)))
    const stageOf = (layer: number) =>
      new RemoteStage({ agent: owner, servers: [helper.id], layer, weights: weights! })
    const values = new Float32Array(784).fill(1)
    assert.equal((await stageOf(1).forward(values)).length, 10)
    await assert.rejects(stageOf(3).forward(values), (error: Error) => {
      assert.equal((error.cause as { code?: string }).code, 'FABRIC_FORBIDDEN')
      return true
    })
  } finally {
    helper.process.kill()
  }
})
