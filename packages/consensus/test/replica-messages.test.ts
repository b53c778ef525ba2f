// How many messages and syncs a replica spends on its proposals.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyBytes, silentLogger } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { VirtualClock } from '@myelin/testkit'
import { type Message, memoryStorage, Replica, type ReplicaStorage } from '../src/index.ts'
import { commitNoticeMs, gatherFromProposals, proposalGroupBytesMax } from '../src/limits.ts'

const members = ['a', 'b', 'c']

/** Three replicas that have a leader and nothing to do. Time passes only when a test says so. */
async function quietCluster() {
  const clock = new VirtualClock()
  const replicas = new Map<string, Replica>()
  const spent = { messages: [] as Message[], saves: 0 }
  for (const id of members) {
    const disk = memoryStorage()
    const save: ReplicaStorage['save'] = (saving) => {
      spent.saves += 1
      return disk.save(saving)
    }
    const send = (message: Message) => {
      spent.messages.push(message)
      queueMicrotask(() => replicas.get(message.to)?.receive(message, undefined))
    }
    const machine = { apply: () => emptyBytes, snapshot: () => emptyBytes, restore: () => {} }
    const ports = { clock, random: systemRandom, logger: silentLogger, transport: { send } }
    const storage = { ...disk, save }
    replicas.set(id, await Replica.open({ id, members, storage, machine, ...ports }))
  }
  const withRole = (role: string) => [...replicas.values()].find((one) => one.status.role === role)
  while (withRole('leader') === undefined) await clock.advance(100)
  await clock.advance(10)
  Object.assign(spent, { messages: [], saves: 0 })
  const [leader, follower] = [withRole('leader'), withRole('follower')] as [Replica, Replica]
  return { clock, spent, leader, follower }
}

test('proposals of one turn share one message to each follower, and one sync', async () => {
  const { clock, spent, leader } = await quietCluster()
  await Promise.all(Array.from({ length: 50 }, (_, i) => leader.propose(Uint8Array.of(i))))
  await clock.advance(0)
  const kinds = spent.messages.map(({ kind }) => kind)
  assert.deepEqual(kinds, ['append', 'append', 'append-answer', 'append-answer'])
  assert.equal(spent.saves, members.length)
})

test('a follower passes on the proposals of one turn in bounded groups, in their order', async () => {
  const { spent, follower } = await quietCluster()
  const sizes = [1, 2, proposalGroupBytesMax, 3, 4]
  await Promise.all(sizes.map((bytes) => follower.propose(new Uint8Array(bytes))))
  const groups = spent.messages.flatMap((one) => (one.kind === 'propose' ? [one.contents] : []))
  assert.deepEqual(
    groups.map(({ length }) => length),
    [2, 1, 2],
  )
})

test('followers learn of a commit from the next entries, or after a moment', async () => {
  const { clock, spent, leader, follower } = await quietCluster()
  for (let i = 0; i < 10; i += 1) await leader.propose(Uint8Array.of(i))
  await clock.advance(0)
  assert.equal(spent.messages.length, 10 * 4)
  assert.equal(follower.status.applied, leader.status.applied - 1)
  await clock.advance(commitNoticeMs)
  assert.equal(follower.status.applied, leader.status.applied)
})

test('a proposal or read at a follower waits for no timer', async () => {
  const writing = await quietCluster()
  await writing.follower.propose(Uint8Array.of(1))
  const { leader, follower } = await quietCluster()
  await leader.propose(Uint8Array.of(1))
  await follower.read()
  assert.equal(follower.status.applied, leader.status.applied)
})

test('a leader that closes tells its followers what is committed', async () => {
  const { clock, leader, follower } = await quietCluster()
  await leader.propose(Uint8Array.of(1))
  await leader[Symbol.asyncDispose]()
  await clock.advance(0)
  assert.equal(follower.status.applied, leader.status.applied)
})

test('while many proposals are in flight, those of several turns share a message and a sync', async () => {
  const { clock, spent, leader } = await quietCluster()
  const propose = () => leader.propose(Uint8Array.of(1))
  const proposals = Array.from({ length: gatherFromProposals }, propose)
  // The first ones leave in this turn, and each later one stands for the calls of one connection.
  for (let turn = 0; turn < 3; turn += 1) {
    await Promise.resolve()
    proposals.push(propose())
  }
  await clock.advance(0)
  await Promise.all(proposals)
  const appends = spent.messages.flatMap((one) =>
    one.kind === 'append' ? [one.entries.length] : [],
  )
  assert.deepEqual(appends, [gatherFromProposals, gatherFromProposals, 3, 3])
  assert.equal(spent.saves, 2 * members.length)
})
