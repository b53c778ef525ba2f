import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MailWorld, type Resident } from '@myelin/fixtures/mail/mail-world'
import type { WantedReceipt } from '../../mail/src/mailbox/ports.ts'
import { entryOf, signReceipts } from '../../mail/src/mailbox/receipts.ts'

function scene(isOpen = true) {
  const world = new MailWorld()
  const { alice, bob } = world
  const way = world.way(alice, bob, 'direct', isOpen)
  world.way(bob, alice)
  const send = (receipt: WantedReceipt, { from = alice, text = 'tea', type = 'data' } = {}) => {
    const call = { outcome: 'waits' }
    from.mailbox
      .send(bob.keys.agent, type, Buffer.from(text), { receipt, idempotencyKey: 'order 7' })
      .then(
        (answer) => Object.assign(call, { outcome: answer?.level ?? 'none' }),
        (error) => Object.assign(call, { outcome: error.code }),
      )
    return world.settle().then(() => call)
  }
  return { world, alice, bob, way, send }
}

for (const [first, second] of [
  ['none', 'delivered'],
  ['none', 'read'],
  ['sent', 'read'],
  ['stored', 'delivered'],
  ['stored', 'read'],
  ['delivered', 'read'],
] as const)
  for (const isOpen of [true, false])
    test(`a key that asked for ${first} cannot ask for ${second}, ${isOpen ? 'after' : 'before'} its mail arrives`, async () => {
      const { world, bob, way, send } = scene(isOpen)
      bob.handlers.set('data', () => {})
      await send(first)
      assert.equal((await send(second)).outcome, 'FABRIC_OPTION')
      way.isOpen = true
      await world.settle()
      assert.equal(bob.mailbox.stats.accepted, 1)
    })

for (const first of ['none', 'sent'] as const)
  for (const [verdict, expected] of [
    ['none', 'stored'],
    ['forbidden', 'FABRIC_MAIL_FAILED'],
  ] as const)
    test(`a key that asked for ${first} can wait for stored, and gets ${expected}`, async () => {
      const { world, way, send } = scene(false)
      world.verdict = verdict
      await send(first)
      const call = await send('stored')
      assert.equal(call.outcome, 'waits')
      way.isOpen = true
      await world.settle()
      assert.deepEqual([call.outcome, (await send('stored')).outcome], [expected, expected])
    })

test('a mail that a path has only taken is not stored, also after a restart', async () => {
  const { world, alice, bob, send } = scene(false)
  const reaches = () => ({ isOpen: true, reason: 'open' })
  alice.mailbox.addPath({ name: 'bundle', reaches, carry: async () => undefined })
  assert.equal((await send('sent')).outcome, 'sent')
  const from = world.resident({}, alice.store, alice.keys)
  const call = await send('stored', { from })
  assert.equal(call.outcome, 'waits')
  world.way(from, bob, 'direct', false).isOpen = true
  await world.settle()
  assert.equal(call.outcome, 'stored')
})

test('a call does not wait for a receipt that 0.2.0 has received and not kept', async () => {
  const { world, alice, bob, way, send } = scene(false)
  const reaches = () => ({ isOpen: true, reason: 'open' })
  alice.mailbox.addPath({ name: 'bundle', reaches, carry: async () => undefined })
  await send('sent')
  const notes = [...alice.store.notes('sent/')]
  way.isOpen = true
  await world.settle()
  assert.equal(bob.mailbox.stats.accepted, 1)
  for (const [key, text] of notes) alice.store.note(key, text)
  const from = world.resident({}, alice.store, alice.keys)
  assert.equal((await send('stored', { from })).outcome, 'FABRIC_OPTION')
})

test('a key that asked for read gives that receipt to every call', async () => {
  const { bob, send } = scene()
  bob.handlers.set('data', (given) => given.end())
  for (const level of ['read', 'none', 'stored', 'read'] as const)
    assert.equal((await send(level)).outcome, 'read')
})

test('other content under a known key is refused', async () => {
  const { world, alice, bob, send } = scene()
  await send('stored')
  const from = world.resident({}, alice.store, alice.keys)
  assert.equal((await send('stored', { from })).outcome, 'stored')
  assert.equal((await send('stored', { from, text: 'ale' })).outcome, 'FABRIC_KEY_REUSED')
  assert.equal((await send('none', { from, type: 'json' })).outcome, 'FABRIC_KEY_REUSED')
  assert.equal(bob.mailbox.stats.accepted, 1)
})

for (const [receipt, outcome, deadLetters] of [
  ['none', 'none', 1],
  ['read', 'FABRIC_KEY_REUSED', 0],
] as const)
  test(`other content that only the recipient notices is not lost with the receipt ${receipt}`, async () => {
    const { world, alice, bob, send } = scene()
    await send('stored')
    const from = world.resident({}, undefined, alice.keys)
    world.way(from, bob)
    assert.equal((await send(receipt, { from, text: 'ale' })).outcome, outcome)
    assert.equal(from.mailbox.stats.deadLetters, deadLetters)
  })

for (const memory of ['the sender', 'only the recipient'] as const)
  test(`other content under a key that ${memory} knows is an error, also after a restart`, async () => {
    const world = new MailWorld()
    const send = async (from: Resident, to: Resident, byte: number) => {
      const options = { idempotencyKey: 'order' }
      const sending = from.mailbox.send(to.keys.agent, 'data', Uint8Array.of(byte), options)
      return await sending.then((receipt) => receipt?.level).catch((error) => error.code)
    }
    world.way(world.alice, world.bob)
    await send(world.alice, world.bob, 1)
    const bob = world.resident({}, world.bob.store, world.bob.keys)
    for (const [byte, outcome] of [
      [2, 'FABRIC_KEY_REUSED'],
      [1, 'stored'],
    ] as const) {
      const store = memory === 'the sender' ? world.alice.store : undefined
      const alice = world.resident({}, store, world.alice.keys)
      world.way(alice, bob)
      assert.deepEqual(
        [await send(alice, bob, byte), await send(alice, bob, byte)],
        [outcome, outcome],
      )
    }
    assert.equal(bob.mailbox.stats.unread.messages, 1)
  })

test('a call that raises the level and gives up leaves the mail in the outbox', async () => {
  const { world, alice, bob, way, send } = scene(false)
  await send('none')
  const stop = new AbortController()
  const options = { idempotencyKey: 'order 7', ttlMs: 1000, signal: stop.signal }
  const waiting = alice.mailbox.send(bob.keys.agent, 'data', Buffer.from('tea'), options)
  stop.abort()
  await assert.rejects(waiting, { name: 'AbortError' })
  await world.clock.advance(5000)
  way.isOpen = true
  await world.settle()
  assert.equal(bob.mailbox.stats.accepted, 1)
})

test('the receipt of a relay does not hide that the recipient has refused the mail', async () => {
  const { world, alice, way, send } = scene(false)
  const { keys } = world.resident()
  alice.mailbox.addPath({
    name: 'relay',
    reaches: () => ({ isOpen: true, reason: 'open' }),
    carry: ({ from, to, mails }) =>
      signReceipts(
        keys,
        { from, to, atMs: 1 },
        mails.map((mail) => entryOf(mail, 'stored')),
      ),
  })
  assert.equal((await send('stored')).outcome, 'stored')
  world.verdict = 'forbidden'
  way.isOpen = true
  await world.settle()
  assert.equal((await send('stored')).outcome, 'FABRIC_MAIL_FAILED')
})

/** Revives the first dead letter of a resident. */
async function revive(world: MailWorld, { mailbox }: Resident): Promise<void> {
  assert.ok(await mailbox.revive(mailbox.deadLetters()[0]?.number ?? 0))
  await world.settle()
}

/** Lets bob read all mail from now on, and returns how many he has read. */
function reading(bob: Resident): () => number {
  let count = 0
  bob.handlers.set('data', (given) => {
    count += 1
    given.end()
  })
  return () => count
}

test('a key gives the receipt read once the recipient has revived and handled its mail', async () => {
  const { world, alice, bob, send } = scene()
  bob.handlers.set('data', (given) => given.end('handler-refused'))
  assert.equal((await send('read')).outcome, 'FABRIC_MAIL_FAILED')
  await revive(world, bob)
  assert.equal((await send('read')).outcome, 'FABRIC_MAIL_FAILED')
  const count = reading(bob)
  await revive(world, bob)
  assert.deepEqual([(await send('read')).outcome, count()], ['read', 1])
  assert.deepEqual(alice.suspicions, [])
  const from = world.resident({}, alice.store, alice.keys)
  assert.equal((await send('read', { from })).outcome, 'read')
})

for (const level of ['stored', 'read'] as const)
  test(`a key gives the receipt ${level} once the sender has revived its refused mail`, async () => {
    const { world, alice, bob, send } = scene()
    const count = reading(bob)
    world.verdict = 'forbidden'
    assert.equal((await send(level)).outcome, 'FABRIC_MAIL_FAILED')
    world.verdict = 'none'
    await revive(world, alice)
    assert.deepEqual([(await send(level)).outcome, count()], [level, 1])
  })

for (const [order, text, expected] of [
  ['before', 'tea', 1],
  ['after', 'tea', 1],
  ['after', 'ale', 2],
] as const)
  test(`expired mail that is revived ${order} a call with its key and ${text} makes ${expected} mail`, async () => {
    const { world, alice, bob, way, send } = scene(false)
    const count = reading(bob)
    const options = { idempotencyKey: 'order 7', ttlMs: 1000 }
    const sending = alice.mailbox.send(bob.keys.agent, 'data', Buffer.from('tea'), options)
    await Promise.all([assert.rejects(sending, /expired/), world.clock.advance(2000)])
    way.isOpen = true
    if (order === 'before') await revive(world, alice)
    assert.equal((await send('stored', { text })).outcome, 'stored')
    if (order === 'after') await revive(world, alice)
    assert.deepEqual([count(), alice.mailbox.stats.deadLetters], [expected, 0])
  })

test('mail whose key the recipient knows for other content is revived without that key', async () => {
  const { world, alice, bob, send } = scene()
  const count = reading(bob)
  await send('stored')
  const from = world.resident({}, undefined, alice.keys)
  world.way(from, bob)
  await send('none', { from, text: 'ale' })
  await revive(world, from)
  assert.equal(count(), 2)
})
