// A mail's number is known once. Senders that begin with a new store number anew, and only the last stores of each are
// remembered: captured mail of the others must not run its handler again.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { type MailHandler, MailWorld } from '@myelin/fixtures/mail/mail-world'
import { type Mail, openReceipts } from '@myelin/mail'
import { mailEpochsMax, mailTtlMsMax } from '../../mail/src/mailbox/limits.ts'

const random = (bytes: number) => systemRandom.fill(new Uint8Array(bytes))

/** Bob, and Alice who begins with a new store for each batch. */
function beginnings() {
  const world = new MailWorld()
  const { alice, bob, clock } = world
  const handled: number[] = []
  bob.handlers.set('data', (given) => {
    handled.push(given.mail.payload[0] as number)
    given.end()
  })
  const batchOf = (text: number, epoch = random(8)) => {
    const createdMs = clock.wallMs()
    const mail: Mail = {
      id: random(16),
      type: 'data',
      priority: 'normal',
      sequence: 1,
      createdMs,
      expiresMs: createdMs + mailTtlMsMax,
      receipt: 'stored',
      isKeyed: false,
      payload: Uint8Array.of(text),
    }
    const [from, to] = [alice.keys.agent, bob.keys.agent]
    return { from, to, epoch, floors: [1, 1, 1, 1], mails: [mail] }
  }
  return { world, bob, clock, handled, batchOf }
}

test('captured mail of a store that was forgotten is refused, new mail is not', async () => {
  const { world, bob, clock, handled, batchOf } = beginnings()
  const take = async (batch: ReturnType<typeof batchOf>, mailbox = bob.mailbox) => {
    const receipts = openReceipts(await mailbox.take(batch, () => 'none'))
    await world.settle()
    assert.ok(receipts.ok)
    return receipts.value.entries[0]
  }
  const captured = batchOf(7)
  assert.equal((await take(captured))?.level, 'stored')
  for (let i = 0; i < 3 * mailEpochsMax; i += 1) {
    await clock.advance(1000)
    assert.equal((await take(batchOf(1)))?.level, 'stored')
  }
  assert.equal((await take(captured))?.level, 'failed')
  const again = world.resident({}, bob.store, bob.keys)
  again.handlers.set('data', bob.handlers.get('data') as MailHandler)
  assert.equal((await take(captured, again.mailbox))?.level, 'failed', 'after a restart too')
  assert.equal(handled.filter((text) => text === 7).length, 1)
  // A sender that begins anew again and again, just after we have: none of its mail is older than that of its last stores.
  for (let i = 0; i < 2 * mailEpochsMax; i += 1) {
    await clock.advance(10)
    assert.equal((await take(batchOf(1), again.mailbox))?.level, 'stored')
  }
  // The oldest store is alive after all, as that of a process beside others is.
  await clock.advance(1000)
  assert.equal((await take(batchOf(2, captured.epoch), again.mailbox))?.level, 'stored')
})
