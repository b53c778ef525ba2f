// Programs cannot take or forge the messages of the agent's features, or the mail of each other.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock as clock } from '@myelin/base/system'
import { Crossing } from '@myelin/bridges'
import { attempt, listening, openDoorWorld } from '@myelin/fixtures/agents/door-world'
import { registerBytes } from '@myelin/node'
import { op } from '../../../../packages/door/src/protocol/door-frame.ts'
import { ControlListeners } from '../../../daemon/src/control/control-listeners.ts'
import { payloadOf } from '../../../daemon/src/control/control-send.ts'

const types = ['assistant-letter', 'assistant-roster', 'cluster-frame', 'vault-parcel', 'tunnel']
const payload = Buffer.from('x')

test('no program at the door uses the type of a feature', async () => {
  await using world = await openDoorWorld()
  const { host, alice } = world
  for (const limits of [{}, { peers: [alice.id] }, { types: ['*'] }]) {
    const program = await world.program(limits)
    for (const type of types) {
      const outcomes = []
      for (const code of [op.listen, op.accept, op.message, op.request, op.stream])
        outcomes.push(await attempt(program, { op: code, peer: alice.id, type, payload }))
      outcomes.push(await attempt(program, { op: op.inbox }, { types: [type] }))
      outcomes.push(await attempt(program, { op: op.publish, type: 'news', payload }, { type }))
      assert.deepEqual([...new Set(outcomes)], ['NODE_DOOR_FORBIDDEN'], type)
    }
  }
  await host.assistants.join({ name: 'coder', client: 'test' })
})

test('a program that reads everything gets nothing of a feature', async () => {
  await using world = await openDoorWorld()
  const { host, alice } = world
  for (const agent of [host, alice]) registerBytes(agent, 'assistant-roster')
  const [reader, hearer] = [await world.program(), await world.program()]
  assert.equal(await attempt(hearer, { op: op.subscribe, type: 'news' }), 'ok')
  for (const type of ['assistant-roster', 'data']) {
    await alice.topics.publish('news', Buffer.from(type), { type })
    await alice.send(host.id, type, Buffer.from(type), { receipt: 'stored' })
  }
  assert.equal(await attempt(reader, { op: op.inbox }), 'ok')
  for (const program of [hearer, reader]) assert.equal(`${(await program.next())?.payload}`, 'data')
})

test('neither a command nor a bridge uses the type of a feature', async () => {
  await using agent = await listening('host')
  const bridge = (crossing: string) => new Crossing({ agent, types: [crossing], nameOf: () => '' })
  const caller = { clock, signal: new AbortController().signal }
  const refusal = /belongs to the agent/
  for (const type of types) {
    await assert.rejects(new ControlListeners(agent).next({ types: [type] }, caller), refusal)
    assert.throws(
      () => payloadOf(agent, { type, payload: new Uint8Array(), isCustom: true }),
      refusal,
    )
    assert.throws(() => bridge(type), refusal)
    await assert.rejects(bridge('data').send(agent.id, type, payload), refusal)
  }
  await agent.assistants.join({ name: 'coder', client: 'test' })
})

test('the idempotency keys of a limited program meet only those of its type', async () => {
  await using world = await openDoorWorld()
  const { alice } = world
  const [whole, tasks] = [await world.program(), await world.program({ types: ['task-*'] })]
  const near = await world.program({ peers: [alice.id] })
  const mails = [
    [tasks, 'task-a'],
    [whole, 'data'],
    [near, 'data'],
    [tasks, 'task-b'],
    [await world.program({ types: ['task-a'] }), 'task-a'],
  ] as const
  for (const [program, type] of mails) {
    registerBytes(alice, type)
    const mail = { op: op.message, peer: alice.id, type, payload }
    assert.equal(await attempt(program, mail, { receipt: 'stored', idempotencyKey: 'k' }), 'ok')
  }
  using reader = alice.mail.inbox()
  const arrived = []
  for (const _ of mails) {
    const mail = await reader.next({ timeoutMs: 0 })
    arrived.push(mail?.type)
    await mail?.ack()
  }
  assert.deepEqual(arrived, ['task-a', 'data', 'data', 'task-b', undefined])
})
