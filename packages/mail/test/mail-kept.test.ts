// No default time or size deletes mail that was not handled.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MailWorld } from '@myelin/fixtures/mail/mail-world'
import { expiredLettersMax, mailNeverMs } from '../../mail/src/mailbox/limits.ts'
import { decodeMail, encodeMail } from '../../mail/src/mailbox/mail-codec.ts'
import type { Mail } from '../../mail/src/mailbox/ports.ts'

const dayMs = 86_400_000
const tea = Uint8Array.of(1)

test('mail without a time to live waits in the outbox and in the inbox, and arrives once', async () => {
  const world = new MailWorld()
  const { alice, bob, clock } = world
  const way = world.way(alice, bob, 'direct', false)
  const send = (from = alice, idempotencyKey = 'order') =>
    from.mailbox.send(bob.keys.agent, 'data', tea, { idempotencyKey })
  const sending = send()
  await clock.advance(40 * dayMs)
  way.isOpen = true
  assert.equal((await sending)?.level, 'stored')
  await clock.advance(400 * dayMs)
  const withoutDisk = world.resident({}, undefined, alice.keys)
  world.way(withoutDisk, bob)
  await send(withoutDisk, 'another order')
  await send(withoutDisk)
  const { unread, deadLetters } = world.resident({}, bob.store, bob.keys).mailbox.stats
  assert.deepEqual([unread.messages, deadLetters], [2, 0])
})

test('the day that 0.4.0 wrote by default is no expiry, and a day that a sender sets is one', () => {
  const head = { id: new Uint8Array(16), type: 'data', priority: 'normal', sequence: 1 } as const
  const times = { createdMs: 1000, expiresMs: 1000 + dayMs }
  const mail: Mail = { ...head, ...times, receipt: 'none', isKeyed: false, payload: tea }
  const bytes = encodeMail(mail).slice()
  assert.deepEqual(decodeMail(bytes), { ok: true, value: mail })
  new DataView(bytes.buffer).setBigUint64(33, BigInt(mail.expiresMs))
  assert.deepEqual(decodeMail(bytes), { ok: true, value: { ...mail, expiresMs: mailNeverMs } })
})

test('dead letters are deleted only if their time to live had ended', {
  tags: ['slow'],
}, async () => {
  const world = new MailWorld()
  const { alice, bob, clock } = world
  world.way(alice, bob)
  bob.handlers.set('data', (given) => given.end('handler-refused'))
  const count = expiredLettersMax + 5
  const sendAll = (type: string, ttlMs?: number) =>
    Array.from({ length: count }, () => alice.mailbox.send(bob.keys.agent, type, tea, { ttlMs }))
  await Promise.all([...sendAll('data'), ...sendAll('json', 1000)])
  await clock.advance(120_000)
  await world.settle()
  const { unread, deadLetters } = bob.mailbox.stats
  assert.deepEqual([unread.messages, deadLetters], [0, count + expiredLettersMax])
})

test('dead letters fill the inbox, so that new mail waits with its sender', async () => {
  const world = new MailWorld({ inboxMessagesMax: 4 })
  const { alice, bob, clock } = world
  world.way(alice, bob)
  bob.handlers.set('data', (given) => given.end('handler-refused'))
  for (let i = 0; i < 3; i += 1) {
    await alice.mailbox.send(bob.keys.agent, 'data', tea, { receipt: 'none' })
    await world.settle()
  }
  assert.deepEqual([bob.mailbox.stats.deadLetters, alice.mailbox.stats.outbox.length], [2, 1])
  await bob.mailbox.forget(1)
  await clock.advance(60_000)
  await world.settle()
  assert.deepEqual([bob.mailbox.stats.deadLetters, alice.mailbox.stats.outbox.length], [2, 0])
})

test('dead letters fill the outbox, and can still be revived', async () => {
  const world = new MailWorld({ outboxMessagesMax: 2 })
  const { alice, bob } = world
  world.way(alice, bob)
  world.verdict = 'forbidden'
  const send = () => alice.mailbox.send(bob.keys.agent, 'data', tea, {})
  for (const _ of [1, 2]) await assert.rejects(send(), { code: 'FABRIC_MAIL_FAILED' })
  await assert.rejects(send(), { code: 'FABRIC_OUTBOX_FULL', message: /2 dead letters/ })
  world.verdict = 'none'
  assert.equal(await alice.mailbox.revive(1), true)
  await world.settle()
  await send()
  assert.equal(bob.mailbox.stats.unread.messages, 2)
})
