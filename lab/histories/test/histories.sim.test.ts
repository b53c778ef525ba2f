// Seeded histories on simulated time. `npm run lab -- histories` plays many more.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assertAgreement } from './agreement.ts'

const troubled = ['calls', 'refused', 'restarts', 'partitions'] as const
const watched = [...troubled, 'snapshots', 'changes'] as const

test('histories of a vault agree with the model', async () => {
  await assertAgreement({ of: 'vault', from: 0, count: 50 }, watched)
})

test('histories of claims agree with the model', async () => {
  await assertAgreement({ of: 'claims', from: 0, count: 130 }, troubled)
})

test('histories of a Raft cluster agree with the model, also after a snapshot', async () => {
  await assertAgreement({ of: 'raft', from: 0, count: 60 }, [...watched, 'resets'])
})

test('histories of a PBFT cluster agree with the model', async () => {
  await assertAgreement({ of: 'pbft', from: 0, count: 12 }, ['calls', 'refused', 'partitions'])
})

test('a PBFT member that needs a checkpoint agrees with the model', {
  tags: ['slow'],
}, async () => {
  await assertAgreement({ of: 'pbft', from: 49, count: 1 }, ['snapshots', 'resets'])
})

test('a series gives the same counts each time', { tags: ['slow'] }, async () => {
  const run = () => assertAgreement({ of: 'raft', from: 0, count: 15 }, ['partitions'])
  assert.deepEqual(await run(), await run())
})

test('followers stop excusing a leader that has stepped down', { tags: ['slow'] }, async () => {
  // In the last history, the leader loses both followers for a while, soon after a large message.
  await assertAgreement({ of: 'raft', from: 450, count: 47 }, ['partitions'])
})
