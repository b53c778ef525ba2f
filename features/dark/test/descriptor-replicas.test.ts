import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AgentId } from '@myelin/identity'
import { DescriptorReplicas } from '../src/feature/descriptor-replicas.ts'

const [ann, bob] = ['ann', 'bob'] as AgentId[] as [AgentId, AgentId]

/** Returns those that were sent the descriptor. Only `taking` take it. */
async function round(replicas: DescriptorReplicas, keepers: AgentId[], taking: AgentId[]) {
  const asked: AgentId[] = []
  replicas.plan([{ period: 1, keepers }], false)
  await replicas.send(1, async (keeper) => asked.push(keeper) > 0 && taking.includes(keeper))
  return asked
}

test('an outage does not use up the three repeats of a keeper', async () => {
  const replicas = new DescriptorReplicas()
  for (let i = 0; i < 6; i += 1) assert.deepEqual(await round(replicas, [ann, bob], []), [ann, bob])
  await round(replicas, [ann, bob], [ann])
  for (const asked of [[bob], [bob], [bob], []])
    assert.deepEqual(await round(replicas, [ann, bob], [ann]), asked)
  assert.equal(replicas.keepers.length, 1)
})

test('a keeper that was away gets the descriptor again, and the others do not', async () => {
  const replicas = new DescriptorReplicas()
  await round(replicas, [ann, bob], [ann, bob])
  assert.deepEqual(await round(replicas, [ann], [ann]), [])
  assert.deepEqual(await round(replicas, [ann, bob], [ann, bob]), [bob])
  assert.equal(replicas.keepers.length, 2)
})

test('a keeper that fails for long is asked ever more rarely, until it has the descriptor', async () => {
  const replicas = new DescriptorReplicas()
  const askedIn: number[] = []
  for (let i = 1; i <= 100; i += 1) {
    const asked = await round(replicas, [ann, bob], i < 20 ? [ann] : [ann, bob])
    if (asked.includes(bob)) askedIn.push(i)
  }
  assert.deepEqual(askedIn, [1, 2, 3, 4, 8, 16, 32])
  assert.equal(replicas.keepers.length, 2)
})
