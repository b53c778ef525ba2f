import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AgentKeys } from '@myelin/identity'
import { verifies } from '@myelin/testkit'
import { Copies, meet } from './copies.ts'

test('a block beats every rule that permits, also for a writer that has not heard of it', async () => {
  verifies('R236')
  const copies = new Copies()
  const [alice, keys] = [copies.open(), AgentKeys.generate(copies.random)]
  const bob = copies.open({ keys })
  await alice.permit(keys.agent, [{ may: ['read', 'write'] }])
  meet(alice, bob)
  await alice.permit(keys.agent, [
    { may: ['read', 'write'], prefix: 'pay/bob' },
    { may: ['write'] },
    { may: ['ask'], except: ['pay/'] },
  ])
  await bob.transaction((changes) => {
    changes.set('pay/bob', 1000)
    changes.set('task', 'done')
  })
  meet(alice, bob)
  for (const copy of [alice, bob]) assert.deepEqual(copy.keys(), ['task'])
  await assert.rejects(bob.set('pay/bob', 1000), { code: 'VAULT_FORBIDDEN' })
  const asks = (key: string) => alice.mayAsk(keys.agent, { key, purpose: undefined })
  assert.deepEqual([asks('pay/bob'), asks('task')], [false, true])
})

test('consent records say what was given, and how it ended', async () => {
  verifies('R236')
  const copies = new Copies()
  const alice = copies.open()
  const { agent } = AgentKeys.generate(copies.random)
  const dayMs = 86_400_000
  const untilMs = copies.clock.nowMs + dayMs / 2
  const permits = [
    [{ may: ['read'], purpose: 'review', untilMs }, { may: ['carry'] }],
    [{ may: ['ask'], prefix: 'health/' }],
    [],
    [{ may: ['write'] }],
  ] as const
  for (const rules of permits) {
    await alice.permit(agent, rules)
    copies.clock.nowMs += dayMs
  }
  const records = alice.consents()
  assert.deepEqual(
    records.map(({ events }) => events.map(({ state, time }) => `${state} ${time.slice(5, 13)}`)),
    [
      ['given 01-01T00', 'expired 01-01T12'],
      ['given 01-01T00', 'invalidated 01-02T00'],
      ['given 01-02T00', 'withdrawn 01-03T00'],
      ['given 01-04T00'],
    ],
  )
  const { pii_principal_id, recipient, purpose, processing } = records[0] ?? assert.fail()
  assert.deepEqual(
    [pii_principal_id, recipient, purpose, processing],
    [alice.founder, agent, 'review', ['read']],
  )
  assert.equal(new Set(records.map(({ record_id }) => record_id)).size, 4)
})
