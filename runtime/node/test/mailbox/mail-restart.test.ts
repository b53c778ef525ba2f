// Mail of an earlier run leaves by itself.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { homesOf } from '@myelin/fixtures/agents/home-scene'
import { eventually } from '@myelin/testkit'

test('a program that starts again and calls nothing sends the mail in its outbox', async (t) => {
  const { at, start, stop } = await homesOf(t, ['ann', 'ben'])
  const { id } = at('ann')
  await stop('ann')
  await at('ben').mail.send(id, 'json', 'order', { receipt: 'none' })
  await stop('ben')
  await start('ann')
  const heard: unknown[] = []
  at('ann').handle('json', ({ payload }) => void heard.push(payload))
  await start('ben')
  await eventually(() => at('ben').mail.box.stats.outbox.length === 0 && heard.length > 0)
  assert.deepEqual(heard, ['order'])
})
