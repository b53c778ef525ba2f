import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MailWorld } from '@myelin/fixtures/mail/mail-world'

async function scene() {
  const world = new MailWorld({ handlerMs: 1000 })
  const { alice, bob } = world
  world.way(alice, bob)
  await alice.mailbox.send(bob.keys.agent, 'data', Uint8Array.of(7), { receipt: 'stored' })
  return { clock: world.clock, box: bob.mailbox, reader: bob.mailbox.reader() }
}

for (const [end, deadLetters] of [
  ['ack', 0],
  ['refuse', 1],
] as const)
  for (const event of ['its reader has closed', 'its time has run out'])
    test(`${end} ends a mail after ${event}`, async () => {
      const { clock, box, reader } = await scene()
      const mail = await reader.next()
      if (event === 'its reader has closed') reader[Symbol.dispose]()
      else await clock.advance(60_000)
      await mail?.[end]()
      assert.deepEqual([box.stats.unread.messages, box.stats.deadLetters], [0, deadLetters])
      assert.equal(await box.reader().next({ timeoutMs: 0 }), undefined)
    })

test('a loop does not acknowledge a mail that it has released, or whose reader it has closed', async () => {
  const { box, reader } = await scene()
  let turns = 0
  for await (const mail of reader)
    if (turns++ === 0) mail.release()
    else reader[Symbol.dispose]()
  assert.deepEqual([turns, box.stats.unread.messages], [2, 1])
})

test('an acknowledgement by cursor makes room for the next mail of a handler', async () => {
  const world = new MailWorld({ handlersMax: 1 })
  const { alice, bob } = world
  world.way(alice, bob)
  const cursors: number[] = []
  bob.handlers.set('data', ({ mail }) => cursors.push(mail.cursor))
  for (const byte of [1, 2])
    await alice.mailbox.send(bob.keys.agent, 'data', Uint8Array.of(byte), {})
  await world.settle()
  assert.equal(cursors.length, 1)
  await bob.mailbox.ack(cursors[0] ?? 0)
  await world.settle()
  assert.equal(cursors.length, 2)
})

test('a reader returns its mail although an earlier delivery was released late', async () => {
  const { clock, box, reader } = await scene()
  const first = await reader.next()
  await clock.advance(60_000)
  await reader.next()
  first?.release()
  reader[Symbol.dispose]()
  assert.equal((await box.reader().next({ timeoutMs: 0 }))?.attempts, 2)
})

test('a reader that closes with a mail counts an attempt, and a release does not', async () => {
  const { box, reader } = await scene()
  ;(await reader.next())?.release(0)
  assert.equal((await reader.next())?.attempts, 0)
  reader[Symbol.dispose]()
  assert.equal((await box.reader().next({ timeoutMs: 0 }))?.attempts, 1)
})

for (const end of ['ack', 'refuse'] as const)
  test(`${end} fails each time after the mailbox has closed, and a loop just ends`, async () => {
    const { box, reader } = await scene()
    for await (const mail of reader) {
      box.stop(new Error('closed'))
      await box.close()
      await assert.rejects(mail[end](), { code: 'FABRIC_CLOSED' })
      await assert.rejects(mail[end](), { code: 'FABRIC_CLOSED' })
    }
  })

test('a loop acknowledges its last mail while the mailbox drains', async () => {
  const { box, reader } = await scene()
  for await (const _ of reader) box.stop(new Error('closing'))
  assert.equal(box.stats.unread.messages, 0)
})

for (const [first, late, code] of [
  ['ack', 'ack', undefined],
  ['ack', 'refuse', 'FABRIC_MAIL_ENDED'],
  ['refuse', 'ack', 'FABRIC_MAIL_ENDED'],
  ['refuse', 'refuse', undefined],
] as const)
  test(`a late ${late} after another reader's ${first} ${code ? 'fails' : 'succeeds'}`, async () => {
    const { clock, box, reader } = await scene()
    const mail = await reader.next()
    await clock.advance(60_000)
    await (await box.reader().next())?.[first]()
    assert.equal(await mail?.[late]().catch((error) => error.code), code)
  })

test('an acknowledgement that has succeeded can be repeated after the mailbox has closed', async () => {
  const { box, reader } = await scene()
  const mail = await reader.next()
  await mail?.ack()
  box.stop(new Error('closed'))
  await box.close()
  await mail?.ack()
})
