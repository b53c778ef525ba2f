// A caller may use its buffer again as soon as `send` has settled, while the mail is still kept.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MailWorld } from '@myelin/fixtures/mail/mail-world'

test('mail that waits for a path keeps its contents', async () => {
  const world = new MailWorld()
  const { alice, bob } = world
  const way = world.way(alice, bob, 'direct', false)
  const buffer = Buffer.of(1)
  await alice.mailbox.send(bob.keys.agent, 'data', buffer, { receipt: 'none' })
  buffer.fill(2)
  way.isOpen = true
  await world.settle()
  assert.equal(way.carried[0]?.mails[0]?.payload[0], 1)
})

test('mail that an intermediary has lost is repeated with its contents', async () => {
  const world = new MailWorld()
  const { alice, bob } = world
  const carried: unknown[] = []
  alice.mailbox.addPath({
    name: 'relay',
    reaches: () => ({ isOpen: true, reason: 'open' }),
    receiptMs: () => 1000,
    carry: async ({ mails }) => void carried.push(mails[0]?.payload[0]),
  })
  const buffer = Buffer.of(1)
  await alice.mailbox.send(bob.keys.agent, 'data', buffer, { receipt: 'sent' })
  buffer.fill(2)
  await world.settle()
  await world.clock.advance(1500)
  assert.deepEqual(carried, [1, 1])
})

test('a dead letter keeps its contents', async () => {
  const world = new MailWorld()
  const { alice, bob } = world
  world.way(alice, bob)
  world.verdict = 'forbidden'
  const buffer = Buffer.of(1)
  await assert.rejects(alice.mailbox.send(bob.keys.agent, 'data', buffer, { receipt: 'stored' }))
  buffer.fill(2)
  assert.equal(alice.mailbox.deadLetters()[0]?.mail.payload[0], 1)
})
