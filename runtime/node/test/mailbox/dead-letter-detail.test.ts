// What a handler has thrown stays with its dead letter.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { homesOf } from '@myelin/fixtures/agents/home-scene'
import { Refusal } from '@myelin/node'

test('the message of a refusal outlasts a restart', { tags: ['slow'] }, async (t) => {
  const { at, start, stop } = await homesOf(t, ['ann', 'ben'])
  at('ben').handle('json', () => {
    throw new Refusal('x'.repeat(1000))
  })
  await assert.rejects(at('ann').mail.send(at('ben').id, 'json', 'tea', { receipt: 'read' }))
  await stop('ben')
  await start('ben')
  const [letter] = at('ben').mail.box.deadLetters()
  assert.deepEqual([letter?.reason, letter?.detail], ['handler-refused', 'x'.repeat(300)])
})
