import assert from 'node:assert/strict'
import { test } from 'node:test'
import { attempt, openDoorWorld } from '@myelin/fixtures/agents/door-world'
import { json, op } from '../../../../packages/door/src/protocol/door-frame.ts'

const fault = json({ code: 'PROGRAM', message: 'it broke', kind: 'recoverable' })

test('a failed attempt counts and is followed by a growing pause, and a release does not count', async () => {
  await using world = await openDoorWorld()
  await world.alice.send(world.host.id, 'data', Buffer.from('one'), { receipt: 'stored' })
  const program = await world.program()
  assert.equal(await attempt(program, { op: op.inbox }, { attemptsMax: 5 }), 'ok')
  let mail = await program.next()
  for (const [options, attempts, pauseMs] of [
    ['{"isFailed":true}', 1, 200],
    ['', 1, 0],
    ['{"isFailed":true}', 2, 400],
  ] as const) {
    const startMs = performance.now()
    program.send({ op: op.fail, id: mail?.number ?? 0, ...fault, options })
    do mail = await program.next()
    while (mail?.op === op.answer)
    assert.equal(JSON.parse(mail?.options ?? '').attempts, attempts)
    // A timer can fire a little early.
    assert.ok(performance.now() - startMs >= pauseMs * 0.9)
  }
})

test('a reader of an unknown kind fails, and the connection stays', async () => {
  await using world = await openDoorWorld()
  const program = await world.program()
  assert.equal(await attempt(program, { op: op.read, type: 'news' }), 'NODE_DOOR')
  assert.equal(await attempt(program, { op: op.inbox, id: 2 }), 'ok')
})
