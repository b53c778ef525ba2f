// An agent whose roles allow no frames of a cluster would look like one that never answers.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { workerPair } from '@myelin/fixtures/agents/worker-pair'

const refusal = { code: 'NODE_CLUSTER', message: /--add-role peer/ }

test('a cluster is not founded, joined or extended with a worker', async () => {
  await using pair = await workerPair()
  const { boss, worker } = pair
  await assert.rejects(boss.cluster.start([boss.id, worker.id]), refusal)
  await assert.rejects(boss.cluster.start([], { from: [worker.id] }), refusal)
  await boss.cluster.start([boss.id])
  await assert.rejects(boss.cluster.change([{ kind: 'voter', node: worker.id }]), refusal)
})
