import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MailWorld, type Resident } from '@myelin/fixtures/mail/mail-world'

async function scene(...ttlsMs: number[]) {
  const world = new MailWorld()
  const { alice, bob, clock } = world
  world.way(alice, bob)
  for (const [index, ttlMs] of ttlsMs.entries())
    await alice.mailbox.send(bob.keys.agent, 'data', Uint8Array.of(index), { ttlMs })
  return { world, clock, bob, box: bob.mailbox }
}

function reasons({ mailbox }: Resident): string[] {
  return mailbox.deadLetters().map(({ side, reason, mail }) => `${side} ${reason} ${mail.payload}`)
}

test('each mail that waits in the inbox becomes a dead letter at its own time', async () => {
  const { world, clock, bob, box } = await scene(200_000, 1000, 900_000)
  await clock.advance(1001)
  await world.settle()
  assert.deepEqual(reasons(bob), ['in expired 1'])
  await clock.advance(200_000)
  assert.deepEqual(reasons(bob), ['in expired 1', 'in expired 0'])
  assert.equal(box.stats.unread.messages, 1)
})

for (const taker of ['reader', 'handler'] as const)
  test(`a ${taker} does not get mail that expired before a restart`, async () => {
    const { world, clock, bob, box } = await scene(1000, 1000, 60_000)
    box.stop(new Error('closed'))
    await clock.advance(2000)
    const again = world.resident({}, bob.store, bob.keys)
    const got: unknown[] = []
    if (taker === 'reader') got.push((await again.mailbox.reader().next())?.payload)
    else again.handlers.set('data', ({ mail }) => got.push(mail.payload))
    again.mailbox.handlersChanged()
    assert.deepEqual(got, [Uint8Array.of(2)])
    assert.deepEqual(reasons(again), ['in expired 0', 'in expired 1'])
  })

test('mail of an earlier run expires without a reader', async () => {
  const { world, clock, bob, box } = await scene(5000)
  box.stop(new Error('closed'))
  const again = world.resident({}, bob.store, bob.keys)
  await clock.advance(6000)
  assert.deepEqual(reasons(again), ['in expired 0'])
})

test('a reader can finish a mail that expires while it has it', async () => {
  const { clock, bob, box } = await scene(1000)
  const mail = await box.reader().next()
  await clock.advance(5000)
  await mail?.ack()
  assert.deepEqual(reasons(bob), [])
})

for (const delayMs of [0, 600_000])
  test(`an expired mail that is released for ${delayMs} ms is a dead letter`, async () => {
    const { clock, bob, box } = await scene(1000)
    const mail = await box.reader().next()
    await clock.advance(5000)
    mail?.release(delayMs)
    await clock.advance(1000)
    assert.deepEqual(reasons(bob), ['in expired 0'])
  })

test('an expired mail can be revived', async () => {
  const { clock, box } = await scene(1000)
  await clock.advance(5000)
  assert.ok(await box.revive(box.deadLetters()[0]?.number ?? 0))
  await clock.advance(5000)
  assert.deepEqual((await box.reader().next({ timeoutMs: 0 }))?.payload, Uint8Array.of(0))
})
