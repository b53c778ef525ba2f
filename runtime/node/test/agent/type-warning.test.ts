import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { createAgent, jsonType } from '@myelin/node'

test('a handler that can never be called is worth a warning', async () => {
  await using agent = await createAgent()
  const warned = once(process, 'warning')
  agent.handle('vote', () => {})
  agent.types.register(jsonType({ name: 'vote' }))
  agent.handle('paper', () => {})
  const [{ code, message }] = await warned
  assert.equal(code, 'TYPE_UNKNOWN')
  assert.match(message, /"paper"/)
})
