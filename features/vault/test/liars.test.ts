// A member that signs and sends whatever it likes, among members that are honest.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { equalBytes } from '@myelin/base'
import { verifies } from '@myelin/testkit'
import { withoutValues } from '../src/batches/content.ts'
import { contentBytesMax, ignoredMs, wrongSendingsMax } from '../src/limits.ts'
import type { StoredBatch } from '../src/ports.ts'
import { encodePermits } from '../src/rights/permits.ts'
import { stampAt } from '../src/stamp.ts'
import { entriesOf, lastOf, type Members, members } from './members.ts'

const yearMs = 365 * 86_400_000

/** What must change nothing, and how it is named. */
const refusedLies: Readonly<Record<string, readonly [string, (all: Members) => StoredBatch]>> = {
  'a change in the name of another': [
    'batch_signature',
    ({ signed, sealed, alice }) => signed(sealed('plan', 'lie'), { writer: alice.keys.publicKey }),
  ],
  'other content than was signed': [
    'parcel_batch',
    ({ signed, sealed }) => ({ ...signed(sealed('plan', 'lie')), content: sealed('plan', 'pie') }),
  ],
  'a change of next year': [
    'batch_early',
    ({ signed, sealed, copies }) =>
      signed(sealed('plan', 'lie'), { stamp: stampAt(copies.clock.nowMs + yearMs) }),
  ],
  'a change that is older than what its writer had seen': [
    'batch_stamp',
    ({ signed, sealed, alice }) =>
      signed(sealed('plan', 'lie'), {
        stamp: 1,
        seen: alice.vault.replica.logs.heads().slice(0, 1),
      }),
  ],
  'a change of another vault': [
    'batch_of_other_vault',
    ({ signed, sealed }) => signed(sealed('plan', 'lie'), { vault: new Uint8Array(16) }),
  ],
  'permits of a member': [
    'batch_forbidden',
    ({ signed, bob }) =>
      signed(encodePermits([{ version: 9, agent: bob.keys.agent, rules: [], cuts: [] }])),
  ],
  'a change that ends beyond its batch': [
    'content_malformed',
    ({ signed, sealed }) => signed(sealed('plan', 'lie').subarray(0, -1)),
  ],
  'a batch that is too large': [
    'parcel_batch',
    ({ signed }) => signed(new Uint8Array(contentBytesMax + 1)),
  ],
  'the number 0': [
    'parcel_batch',
    ({ signed, sealed }) => signed(sealed('plan', 'lie'), { seq: 0 }),
  ],
}

for (const [what, [fault, make]] of Object.entries(refusedLies))
  test(`${what} is refused as ${fault}, and counted`, async () => {
    const all = await members()
    const { bob, send, faultsAt } = all
    const { size } = bob.vault
    await send(bob, [make(all)])
    assert.deepEqual(faultsAt(bob), { [fault]: 1 })
    assert.equal(bob.exchange.suspects().length, 1)
    assert.deepEqual([bob.vault.size, entriesOf(bob)], [size, [['plan', 'true']]])
  })

test('a member that keeps sending what is wrong is not heard for a while', async () => {
  const { copies, bob, send, signed, sealed } = await members()
  const forged = { ...signed(sealed('plan', 'lie')), signature: new Uint8Array(64) }
  await send(bob, Array(wrongSendingsMax).fill(forged))
  const sound = signed(sealed('other', 'sound'))
  await send(bob, [sound])
  assert.deepEqual(
    [bob.exchange.suspects()[0]?.isIgnored, bob.vault.get('other')],
    [true, undefined],
  )
  copies.clock.nowMs += ignoredMs
  await send(bob, [sound])
  assert.deepEqual(
    [bob.exchange.suspects()[0]?.isIgnored, bob.vault.get('other')],
    [false, 'sound'],
  )
})

test('a member that signs one number twice is named, also after a restart, and all agree', async () => {
  const { bob, carol, open, send, signed, sealed, faultsAt } = await members()
  const instance = new Uint8Array(8)
  await send(bob, [signed(sealed('plan', 'for bob'), { instance })])
  await send(carol, [signed(sealed('plan', 'for carol'), { instance })])
  await bob.exchange.compare(carol.keys.agent)
  assert.deepEqual(entriesOf(bob), entriesOf(carol))
  for (const member of [bob, carol, open(bob.keys, bob.store)])
    assert.deepEqual(faultsAt(member), { log_forked: 1 })
})

test('a member that dates a change back to before its revocation is named', async () => {
  const { copies, alice, liar, send, signed, sealed, faultsAt } = await members()
  const stamp = stampAt(copies.clock.nowMs)
  copies.clock.nowMs += 60_000
  await alice.vault.permit(liar.keys.agent, [])
  await send(alice, [signed(sealed('plan', 'lie'), { stamp })])
  assert.deepEqual([alice.vault.get('plan'), faultsAt(alice)], ['true', { batch_unpermitted: 1 }])
})

test('a member cannot hide its revocation by passing it on empty', async () => {
  verifies('R236')
  const { alice, bob, liar, send } = await members()
  await alice.vault.permit(liar.keys.agent, [])
  await send(bob, [{ ...lastOf(alice), content: new Uint8Array(0) }])
  await bob.exchange.compare(alice.keys.agent)
  assert.equal(bob.vault.may(liar.keys.agent, 'write'), false)
})

test('a value that a member has left out comes from another one, also after a restart', async () => {
  const { alice, bob, open, send, faultsAt } = await members()
  await alice.vault.set('plan', 'new')
  const last = lastOf(alice)
  await send(bob, [{ ...last, content: withoutValues(last.content) as Uint8Array }])
  assert.deepEqual(faultsAt(bob), { batch_valueless: 1 })
  const again = open(bob.keys, bob.store)
  assert.deepEqual(entriesOf(again), [])
  await again.exchange.compare(alice.keys.agent)
  assert.deepEqual(entriesOf(again), [['plan', 'new']])
})

test('a member that may write below a prefix cannot touch other entries', async () => {
  verifies('R236')
  const rule = { may: ['read', 'write'], prefix: 'mine/' } as const
  const { bob, send, signed, sealed, faultsAt } = await members('prefix', rule)
  const lies = [
    signed(sealed('mine/1', 'under a false name', 'plan')),
    signed(sealed('plan', 'with a key that nobody has'), { epoch: 7 }),
    signed(withoutValues(sealed('plan', 'without its value')) as Uint8Array),
  ]
  for (const lie of lies) {
    await send(bob, [lie])
    assert.equal(bob.vault.get('plan'), 'true')
  }
  assert.equal(faultsAt(bob)?.batch_unpermitted, 1)
  await send(bob, [signed(sealed('mine/1', 'permitted'))])
  assert.equal(bob.vault.get('mine/1'), 'permitted')
})

test('a member can pass on a new data key, and cannot make one up', async () => {
  const { alice, bob, carol, liar, send } = await members()
  await alice.vault.permit(liar.keys.agent, [])
  await send(bob, [lastOf(alice)], { keys: [[2, new Uint8Array(32)]] })
  await alice.vault.set('plan', 'under the second key')
  await carol.exchange.compare(alice.keys.agent)
  await bob.exchange.compare(carol.keys.agent)
  assert.equal(bob.vault.get('plan'), 'under the second key')
})

test('a member cannot make another one begin a log for each change', async () => {
  const { bob, send } = await members()
  const own = () =>
    bob.vault.replica.logs.heads().filter(({ writer }) => equalBytes(writer, bob.keys.publicKey))
  for (let i = 0; i < 5; i += 1) {
    await bob.vault.set('plan', i)
    await send(bob, [], { heads: own().map((head) => ({ ...head, seq: head.seq + 1 })) })
  }
  assert.equal(own().length, 1)
})

test('honest members become equal, whatever lies come in between', async () => {
  for (let seed = 0; seed < 20; seed += 1) {
    const all = await members(`mixed ${seed}`)
    const { copies, alice, bob, carol, liar, send, signed, sealed } = all
    const { random } = copies
    const honest = [alice, bob, carol]
    const written = new Map<string, number>()
    for (let step = 0; step < 40; step += 1) {
      copies.clock.nowMs += 1000
      const [one, other] = [random.pick(honest), random.pick(honest)]
      const last = lastOf(other)
      await random.pick<() => Promise<unknown>>([
        () => {
          const key = random.pick(['a', 'b', 'c'])
          written.set(key, step)
          return one.vault.set(key, step)
        },
        () => one.exchange.compare(other.keys.agent),
        () => send(one, [random.pick(Object.values(refusedLies))[1](all)]),
        () => send(one, [signed(sealed('forked', `${step}`), { instance: new Uint8Array(8) })]),
        () => send(one, [{ ...last, content: withoutValues(last.content) ?? new Uint8Array(0) }]),
      ])()
    }
    for (const _round of [1, 2]) {
      copies.clock.nowMs += 2 * 3_600_000
      for (const one of honest)
        for (const { keys } of honest) await one.exchange.compare(keys.agent)
    }
    for (const one of honest) {
      assert.deepEqual(entriesOf(one), entriesOf(alice), `seed ${seed}`)
      for (const [key, value] of written) assert.equal(one.vault.get(key), value, `seed ${seed}`)
      const blamed = one.exchange.suspects().filter(({ faults }) => faults.batch_signature)
      assert.ok(blamed.every(({ agent }) => agent === liar.keys.agent))
    }
  }
})
