// A limit of the mailbox slows a sender down or tells it. None loses mail in silence.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MailWorld } from '@myelin/fixtures/mail/mail-world'
import { roleHint } from '../../connections/src/errors.ts'
import { mailEpochsMax, mailHeldMax, mailRefusalsMax } from '../../mail/src/mailbox/limits.ts'
import type { Mail } from '../../mail/src/mailbox/ports.ts'
import { openReceipts } from '../../mail/src/mailbox/receipts.ts'

const payload = Uint8Array.of(1)

test('refused mail is never confirmed, however many refusals its sender has missed', async () => {
  const world = new MailWorld()
  const { alice, bob, clock } = world
  const way = world.way(alice, bob)
  world.verdict = 'forbidden'
  way.mishaps.push('unanswered', 'unanswered', 'unanswered')
  const outcomes = new Set<string>()
  const sent = Array.from({ length: mailRefusalsMax + mailHeldMax + 10 }, () =>
    alice.mailbox.send(bob.keys.agent, 'data', payload, { receipt: 'stored' }).then(
      (receipt) => outcomes.add(String(receipt?.level)),
      (error: Error) => outcomes.add(error.message),
    ),
  )
  await world.settle()
  assert.equal(bob.store.notes('refused/').size, mailRefusalsMax + mailHeldMax)
  await clock.advance(60_000)
  await Promise.all(sent)
  assert.deepEqual([...outcomes], [`the recipient refused the mail: forbidden${roleHint}`])
})

test('confirmed mail that waits for its turn enters the inbox when its series is forgotten', async () => {
  const { alice, bob, clock } = new MailWorld()
  const bring = async (series: number, sequence: number) => {
    await clock.advance(1000)
    const mail: Mail = {
      id: new Uint8Array(16).fill(sequence),
      type: 'data',
      priority: 'normal',
      sequence,
      createdMs: clock.wallMs(),
      expiresMs: clock.wallMs() + 60_000,
      receipt: 'stored',
      isKeyed: false,
      payload,
    }
    const ends = { from: alice.keys.agent, to: bob.keys.agent }
    const epoch = new Uint8Array(8).fill(series)
    const batch = { ...ends, epoch, floors: [1, 1, 1, 1], mails: [mail] }
    const receipts = openReceipts(await bob.mailbox.take(batch, () => 'none'))
    assert.equal(receipts.ok && receipts.value.entries[0]?.level, 'stored')
  }
  await bring(0, 4)
  await bring(0, 2)
  for (let series = 1; series <= mailEpochsMax; series += 1) await bring(series, 1)
  const inbox = bob.mailbox.peek(0, { messagesMax: 100, bytesMax: 100 })
  const late = inbox.map(({ sequence }) => sequence).filter((sequence) => sequence > 1)
  assert.deepEqual(late, [2, 4])
  assert.deepEqual([...bob.store.notes('held/').keys()], [])
})

test('a dead letter stays if the outbox has no room to revive it', async () => {
  const { alice, bob, clock } = new MailWorld({ outboxMessagesMax: 1 })
  const { mailbox } = alice
  const expiring = mailbox.send(bob.keys.agent, 'data', payload, { ttlMs: 1000 }).catch(() => {})
  await clock.advance(2000)
  await expiring
  await mailbox.send(bob.keys.agent, 'data', payload, { receipt: 'none' })
  const letters = mailbox.deadLetters()
  await assert.rejects(mailbox.revive(letters[0]?.number ?? 0), { code: 'FABRIC_OUTBOX_FULL' })
  assert.deepEqual(mailbox.deadLetters(), letters)
})

test('mail that expires before a full inbox says that the recipient has no room', async () => {
  const world = new MailWorld({ inboxMessagesMax: 2 })
  const { alice, bob, clock } = world
  world.way(alice, bob)
  const send = () => alice.mailbox.send(bob.keys.agent, 'data', payload, { ttlMs: 5000 })
  const stored = send()
  const refused = assert.rejects(send(), {
    code: 'FABRIC_DELIVERY_TIMEOUT',
    message: /the recipient has no room/,
  })
  await world.settle()
  await clock.advance(6000)
  await Promise.all([stored, refused])
})
