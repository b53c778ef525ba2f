import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createAgent, jsonType } from '@myelin/node'

const unknown = { code: 'FABRIC_TYPE_UNKNOWN', message: /"vote".*types\.register/ }

test('a handler or reader that could never get a message is refused', async () => {
  await using agent = await createAgent({ mesh: { isOn: true } })
  assert.throws(() => agent.handle('vote', () => {}), unknown)
  assert.throws(() => agent.messages('vote'), unknown)
  assert.throws(() => agent.mesh?.serve('polls', 'vote', () => {}), unknown)
  agent.types.register(jsonType({ name: 'vote' }))
  agent.handle('vote', () => {})
  agent.handle('*', () => {})
})
