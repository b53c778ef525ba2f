// Members and founders that send what is well-formed, in numbers and with values that no sound copy has.

import assert from 'node:assert/strict'
import { mock, test } from 'node:test'
import { sha256 } from '@myelin/crypto'
import { AgentKeys } from '@myelin/identity'
import { decodeInvitation, encodeInvitation } from '@myelin/vault'
import { encodeWithdrawal } from '../src/batches/content.ts'
import { endsOfWriterMax, mergesAtOnceMax, withdrawnMax } from '../src/limits.ts'
import { numbersDown } from '../src/replica/logs.ts'
import { encodePermits } from '../src/rights/permits.ts'
import { meet } from './copies.ts'
import { entriesOf, lastOf, members } from './members.ts'

const instance = new Uint8Array(8)

test('a revoked member cannot withdraw what it has written, whichever arrives first', async () => {
  const { alice, bob, carol, liar, send, signed, sealed } = await members()
  const work = signed(sealed('report', 'done'), { instance })
  for (const member of [alice, bob, carol]) await send(member, [work])
  await alice.vault.permit(liar.keys.agent, [])
  const batches = [{ seq: 1, id: sha256(work.head) }]
  await send(bob, [signed(encodeWithdrawal({ instance, batches }))])
  assert.equal(bob.vault.get('report'), undefined, 'bob has not heard of the revocation')
  meet(alice.vault, bob.vault)
  meet(alice.vault, carol.vault)
  for (const { vault } of [alice, bob, carol]) assert.equal(vault.get('report'), 'done')
})

test('an entry that a revocation undoes leaves the list of keys', async () => {
  const { alice, bob, liar, send, signed, sealed } = await members()
  await alice.vault.permit(liar.keys.agent, [])
  await send(bob, [signed(sealed('late', 'lie'))])
  assert.deepEqual(bob.vault.keys(), ['late', 'plan'])
  meet(alice.vault, bob.vault)
  assert.deepEqual(bob.vault.keys(), ['plan'])
})

test('an agent that may not write cannot make a copy grow', async () => {
  const { bob, send, signed, sealed, faultsAt } = await members('reader', { may: ['read'] })
  const { size } = bob.vault
  await send(bob, [signed(sealed('a', 'lie')), signed(sealed('b', 'lie'))])
  assert.deepEqual([bob.vault.size, faultsAt(bob)], [size, { batch_unpermitted: 2 }])
})

test('a writer can begin only so many logs, and the copies become equal', {
  tags: ['slow'],
}, async () => {
  const { bob, carol, send, signed, sealed, faultsAt } = await members()
  const logs = Array.from({ length: endsOfWriterMax + 3 }, (_, i) => signed(sealed('n', `${i}`)))
  await send(bob, logs)
  await send(carol, logs.slice(-1))
  assert.deepEqual(faultsAt(bob), { too_many_logs: 3 })
  await bob.exchange.compare(carol.keys.agent)
  assert.deepEqual([bob.vault.size, entriesOf(bob)], [carol.vault.size, entriesOf(carol)])
})

test('many large withdrawals are taken, and the entries are computed only a few times', {
  tags: ['slow'],
}, async () => {
  const { copies, bob, send, signed } = await members()
  const withdrawals = Array.from({ length: 40 }, () => {
    const ids = copies.random.fill(new Uint8Array(withdrawnMax * 16))
    const batches = Array.from({ length: withdrawnMax }, (_, i) => {
      return { seq: i + 1, id: ids.subarray(i * 16, i * 16 + 16) }
    })
    return signed(encodeWithdrawal({ instance, batches }))
  })
  const merging = mock.method(bob.vault.replica.logs, 'clearWithdrawn')
  await send(bob, withdrawals)
  const merges = merging.mock.callCount()
  assert.deepEqual([merges, entriesOf(bob)], [mergesAtOnceMax + 1, [['plan', 'true']]])
})

test('a walk back through a log does not count through a gap of 2^53', async () => {
  const { alice } = await members()
  const last = { ...lastOf(alice), place: alice.store.size + 1, seq: Number.MAX_SAFE_INTEGER }
  alice.store.append(last)
  const stored = numbersDown(alice.store, last.log, last.seq).filter(
    (seq) => alice.store.find(last.log, seq).length > 0,
  )
  assert.deepEqual([...stored], [last.seq, 4, 3, 2, 1])
})

test('a founder cannot give a permit a number that no later batch can name', async () => {
  const { alice, bob } = await members()
  const permit = { version: 2 ** 40, agent: bob.keys.agent, rules: [], cuts: [] }
  await assert.rejects(alice.vault.found(encodePermits([permit])), /permit_malformed/)
})

test('a founder cannot make a member write to agents that it has never met', async () => {
  const { copies, alice, bob, posts } = await members()
  await alice.vault.permit(AgentKeys.generate(copies.random).agent, [])
  posts.length = 0
  meet(alice.vault, bob.vault)
  assert.deepEqual(posts, [])
})

test('a store that throws does not make a timer throw', async () => {
  const { alice, bob, timers } = await members()
  await alice.exchange.compare(bob.keys.agent)
  await alice.vault.set('plan', 'new')
  alice.store.placesAfter = () => {
    throw new Error('the disk has failed')
  }
  for (const run of [...timers]) run()
})

test('an invitation with an odd name or a key beyond the last is refused', () => {
  const sound = { vault: new Uint8Array(16), name: 'büro-1', keys: [] }
  assert.equal(decodeInvitation(encodeInvitation(sound)).ok, true)
  const names = ['', '-rf', 'a b', 'a\n', '\u001b[2J', 'a\u202e', 'notes\u3164', 'a'.repeat(65)]
  const odd = [
    ...names.map((name) => ({ ...sound, name })),
    { ...sound, keys: [[2 ** 32 + 1, new Uint8Array(32)] as const] },
  ]
  for (const one of odd) assert.equal(decodeInvitation(encodeInvitation(one)).ok, false, one.name)
})

test('no receipt is signed for a batch that could not be stored', async () => {
  const { alice } = await members()
  alice.store.settled = () => Promise.reject(new Error('the disk is full'))
  await assert.rejects(alice.vault.prove('plan'), /the disk is full/)
})
