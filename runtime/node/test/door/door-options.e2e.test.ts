import assert from 'node:assert/strict'
import { test } from 'node:test'
import { attempt, openDoorWorld } from '@myelin/fixtures/agents/door-world'
import { op } from '../../../../packages/door/src/protocol/door-frame.ts'

test('a message of a program does not leave without the guarantee that it asks for', async () => {
  await using world = await openDoorWorld()
  const { host, alice } = world
  const program = await world.program()
  const seen: unknown[] = []
  alice.handle('data', ({ payload }) => void seen.push(payload))
  const message = { op: op.message, peer: alice.id, type: 'data' }
  for (const wish of [
    { path: 'onion' },
    { path: 'relay' },
    { idempotencyKey: 'a' },
    { pth: 'mix' },
  ])
    assert.match(String(await attempt(program, message, wish)), /^(?:FABRIC_OPTION|NODE_DOOR)$/)
  await host.sessions.ping(alice.id)
  assert.deepEqual(seen, [])
})
