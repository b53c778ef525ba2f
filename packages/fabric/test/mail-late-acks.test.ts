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
