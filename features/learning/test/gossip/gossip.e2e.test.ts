import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { type GossipOptions, trainByGossip } from '@myelin/learning'
import { createAgent } from '@myelin/node'
import { assertNear, patient, startMembers } from './members.ts'

const address = '/ip4/127.0.0.1/tcp/0'

test('a model of 18 MB travels, and an agent that has restarted from its home goes on with it', async (t) => {
  const home = await mkdtemp(join(tmpdir(), 'myelin-gossip-'))
  t.after(() => rm(home, { recursive: true, force: true }))
  await using group = await startMembers(1, address)
  const steady = group.agents[0]!
  await using before = await createAgent({ name: 'restarted', home, listen: [address] })
  await before.join(await steady.invite({ roles: ['member'] }), { roles: ['member'] })
  const weights = new Float32Array(4_500_000).map((_, at) => at % 1_001)
  const terms = { ...patient, members: [steady.id, before.id], liars: 0, rounds: 2, weights }
  const adding =
    (step: number): GossipOptions['train'] =>
    (model) =>
      model.map((one) => one + step)
  const staying = trainByGossip(steady, { ...terms, train: adding(1) })
  const crash = (): never => {
    throw new Error('the power fails')
  }
  await assert.rejects(trainByGossip(before, { ...terms, train: crash }), /the power fails/)
  await before.close()
  await using after = await createAgent({ name: 'restarted', home, listen: [address] })
  const outcomes = await Promise.all([
    staying,
    trainByGossip(after, { ...terms, train: adding(3) }),
  ])
  for (const outcome of outcomes) {
    assertNear(
      outcome.weights,
      weights.map((one) => one + 4),
      0,
    )
    assert.deepEqual(outcome.missing, [])
  }
})
