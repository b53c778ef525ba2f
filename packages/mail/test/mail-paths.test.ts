// Mail that is too large for a path, and what `explain` says of a path that fails.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MailWorld } from '@myelin/fixtures/mail/mail-world'
import type { MailOptions } from '../../mail/src/mailbox/mail-options.ts'
import { tooLargeForPath } from '../../mail/src/mailbox/path-faults.ts'
import type { MailPath } from '../../mail/src/mailbox/ports.ts'

/** The path `relay` carries batches of up to 100 bytes of payload. */
function scene(more: Partial<MailPath> = {}) {
  const world = new MailWorld()
  const { alice, bob } = world
  const handled: number[] = []
  bob.handlers.set('data', (given) => {
    handled.push(given.mail.payload.length)
    given.end()
  })
  alice.mailbox.addPath({
    name: 'relay',
    reaches: () => ({ isOpen: true, reason: 'open' }),
    carry: async (batch) => {
      const bytes = batch.mails.reduce((sum, { payload }) => sum + payload.length, 0)
      if (bytes > 100) throw tooLargeForPath('the limit is 100')
      return await bob.mailbox.take(batch, () => 'none')
    },
    ...more,
  })
  const send = (bytes: number, options: MailOptions = {}) =>
    alice.mailbox.send(bob.keys.agent, 'data', new Uint8Array(bytes), options).then(
      (receipt) => receipt?.level,
      (error) => `${error.code} ${error.message}`,
    )
  return { world, alice, bob, handled, send, explain: () => alice.mailbox.explain(bob.keys.agent) }
}

for (const path of ['relay', 'auto'] as const)
  test(`mail for the path ${path} that nothing can carry fails, and the mail around it arrives`, async () => {
    const { world, alice, handled, send } = scene()
    const sending = [60, 500, 70, 80].map((bytes) => send(bytes, { path }))
    await world.settle()
    assert.deepEqual(handled, [60, 70, 80])
    const [before, large, after] = await Promise.all(sending)
    assert.deepEqual([before, after], ['stored', 'stored'])
    assert.match(`${large}`, /^FABRIC_MAIL_FAILED .*the limit is 100/)
    assert.deepEqual([alice.mailbox.stats.deadLetters, alice.mailbox.stats.outbox], [1, []])
  })

test('mail that is too large for the best path takes the next', async () => {
  const { world, alice, bob, handled, send } = scene()
  world.way(alice, bob, 'bundle')
  void send(500)
  await world.settle()
  assert.deepEqual(handled, [500])
})

test('mail that is too large for the open path waits for one that may open, and says why', async () => {
  const { world, alice, bob, handled, send, explain } = scene()
  const direct = world.way(alice, bob, 'direct', false)
  void send(500)
  await world.settle()
  assert.equal(explain().path, undefined)
  assert.match(explain().reason, /the limit is 100/)
  assert.match(`${alice.mailbox.oldestFor(bob.keys.agent)?.obstacle}`, /the limit is 100/)
  direct.isOpen = true
  await world.settle()
  assert.deepEqual(handled, [500])
})

test('mail above the limit of a closed path is refused, whichever receipt it asks for', async () => {
  const reaches = () => ({ isOpen: false, reason: 'closed' })
  const { alice, send } = scene({ payloadBytesMax: 100, reaches })
  assert.match(`${await send(101, { path: 'relay', receipt: 'none' })}`, /at most 100/)
  assert.deepEqual(alice.mailbox.stats.outbox, [])
})

test('a path is not called open from a failed attempt until one succeeds', async () => {
  const world = new MailWorld()
  const { alice, bob } = world
  world.way(alice, bob, 'relay').mishaps.push('lost')
  void alice.mailbox.send(bob.keys.agent, 'data', Uint8Array.of(1), {})
  await world.settle()
  const { path, reason, paths } = alice.mailbox.explain(bob.keys.agent)
  assert.deepEqual([path, paths[0]?.isOpen], [undefined, false])
  assert.match(reason, /the line is cut/)
  await world.clock.advance(1000)
  assert.equal(alice.mailbox.explain(bob.keys.agent).path, 'relay')
})

test('explain names the path that the waiting mail has asked for, with its caveat', async () => {
  const carry = () => new Promise<undefined>(() => {})
  const { world, alice, bob, send, explain } = scene({ carry, caveat: () => 'no neighbour' })
  world.way(alice, bob)
  void send(1, { path: 'relay' })
  await world.settle()
  assert.equal(explain().path, 'relay')
  assert.match(explain().reason, /no neighbour/)
})
