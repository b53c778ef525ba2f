import assert from 'node:assert/strict'
import { test } from 'node:test'
import { attempt, calling, openDoorWorld } from '@myelin/fixtures/agents/door-world'
import { op } from '../../../../packages/door/src/protocol/door-frame.ts'

const forbidden = 'NODE_DOOR_FORBIDDEN'

for (const kind of ['types', 'peers'] as const)
  test(`a program with limited ${kind} has none of the calls about the whole agent`, async () => {
    await using world = await openDoorWorld()
    const { host, alice, bob } = world
    await bob.mail.send(host.id, 'json', 'secret')
    using inbox = host.mail.inbox()
    await (await inbox.next())?.refuse()
    const number = host.mail.box.deadLetters()[0]?.number
    const calls = {
      health: {},
      'dead-letters': {},
      'dead-letter-end': { number, isRevived: false },
      broadcast: { type: 'data', payload: { $bytes: 'AQ==' } },
      disconnect: { agent: alice.id },
    }
    const limited = await world.program({ [kind]: [kind === 'types' ? 'data' : alice.id] })
    for (const [name, params] of Object.entries(calls))
      assert.equal(await attempt(limited, calling(name, params)), forbidden, name)
    assert.deepEqual([host.mail.box.stats.deadLetters, host.peers().length], [1, 2])
    const whole = await world.program()
    for (const [name, params] of Object.entries(calls))
      assert.equal(await attempt(whole, calling(name, params)), 'ok', name)
    assert.equal(host.mail.box.stats.deadLetters, 0)
  })

test('a program adds and broadcasts only types that it may use', async () => {
  await using world = await openDoorWorld()
  const limited = await world.program({ types: ['task'] })
  const add = (type: string) => attempt(limited, calling('type-add', { type }))
  assert.deepEqual([await add('task'), await add('other')], ['ok', forbidden])
  assert.deepEqual(
    ['task', 'other'].map((name) => world.host.types.get(name)?.name),
    ['task', undefined],
  )
  const letter = { type: 'group-frame', payload: { $bytes: '' } }
  assert.equal(await attempt(await world.program(), calling('broadcast', letter)), forbidden)
})

test('a program that shares the agent cannot change the dead letter of a feature', async (t) => {
  await using world = await openDoorWorld()
  const { box } = world.host.mail
  t.mock.method(box, 'deadLetters', () => [{ number: 1, mail: { type: 'assistant-letter' } }])
  const ending = calling('dead-letter-end', { number: 1, isRevived: false })
  assert.equal(await attempt(await world.program(), ending), forbidden)
})

test('a request that asks for an onion route is not sent without one', async () => {
  await using world = await openDoorWorld()
  const heard: unknown[] = []
  world.alice.handle('data', ({ payload }) => void heard.push(payload))
  const program = await world.program()
  const request = { op: op.request, peer: 'alice', type: 'data' }
  assert.notEqual(await attempt(program, request, { path: 'circuit' }), 'ok')
  assert.equal(await attempt(program, request, { path: 'auto' }), 'ok')
  assert.equal(heard.length, 1)
})

test('with isExact, a job takes only bytes that are a stored value', async () => {
  await using world = await openDoorWorld()
  const program = await world.program()
  const submit = (input: unknown) =>
    attempt(program, calling('job-submit', { queue: 'q', input, isExact: true }))
  const outcomes = [
    await submit(1),
    await submit({ $bytes: 'kg==' }),
    await submit({ $bytes: 'AQ==' }),
  ]
  assert.deepEqual(outcomes, ['JOB_INPUT', 'JOB_INPUT', 'ok'])
})
