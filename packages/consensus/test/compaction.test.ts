// How often a replica of Raft writes a large state anew.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyBytes, mib, silentLogger } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { Simulation } from '@myelin/testkit'
import { memoryStorage, Replica } from '../src/index.ts'

test('a large state is written for a new member, and less often than its log fills', {
  tags: ['slow'],
}, async () => {
  const simulation = new Simulation({ seed: 1 })
  const done = <Value>(work: Promise<Value>) => simulation.complete(work, 60_000, 'the work')
  const state = new Uint8Array(96 * mib)
  const replicas = new Map<string, Replica>()
  let snapshots = -1
  for (const id of ['a', 'b']) {
    const snapshot = () => {
      if (id === 'a') snapshots += 1
      return id === 'a' ? state : emptyBytes
    }
    const replica = await Replica.open({
      id,
      members: id === 'a' ? [id] : [],
      storage: memoryStorage(),
      logger: silentLogger,
      clock: simulation.host(id).ports.clock,
      random: systemRandom,
      machine: { apply: () => emptyBytes, restore: () => {}, snapshot },
      transport: { send: (message, data) => replicas.get(message.to)?.receive(message, data) },
    })
    replicas.set(id, replica)
  }
  const leader = replicas.get('a') as Replica
  const write = async (count: number) => {
    for (let i = 0; i < count; i += 1) await done(leader.propose(new Uint8Array(5 * mib)))
  }
  await write(4)
  assert.equal(snapshots, 0)
  await write(1)
  await simulation.advance(1_000)
  assert.equal(snapshots, 1)
  for (const kind of ['learner', 'voter'] as const)
    await done(leader.changeMembers([{ kind, node: 'b' }]))
  await done(leader.read())
  assert.equal(snapshots, 2)
})
