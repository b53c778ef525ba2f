// An outbox forgets recipients that have confirmed their mail, but not their numbers.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { MailWorld, type Resident } from '@myelin/fixtures/mail/mail-world'
import type { AgentId } from '@myelin/identity'
import { mailRecipientsIdle } from '../../mail/src/mailbox/limits.ts'
import { MemoryMailStore } from '../../mail/src/mailbox/memory-store.ts'
import { RecipientTable } from '../../mail/src/mailbox/recipient-table.ts'

const nameOf = (index: number) => `agent-${index}` as AgentId

/** Writes to so many others that idle recipients are forgotten. */
async function writeToOthers(world: MailWorld, { mailbox }: Resident): Promise<void> {
  for (let index = 0; index <= mailRecipientsIdle; index += 1) {
    await mailbox.send(nameOf(index), 'data', Uint8Array.of(0), { receipt: 'none', path: 'mix' })
    await mailbox.giveUp(nameOf(index), new Error('gone'))
  }
  await world.settle()
}

test('only recipients with unconfirmed mail stay in the table, and count towards its limit', () => {
  const table = new RecipientTable(new MemoryMailStore(systemRandom))
  const waiting = Object.assign(table.take(nameOf(-1)), { messages: 1 })
  for (let index = 0; index < 10 * mailRecipientsIdle; index += 1) table.take(nameOf(index))
  assert.ok([...table.values()].length <= mailRecipientsIdle + 2)
  assert.equal(table.get(waiting.agent), waiting)
})

test('a recipient that was forgotten gets further mail under the next number', async () => {
  const world = new MailWorld()
  const { alice, bob } = world
  const way = world.way(alice, bob)
  const send = async () => {
    const sent = alice.mailbox.send(bob.keys.agent, 'data', Uint8Array.of(1), {})
    await world.settle()
    return (await sent)?.sequence
  }
  assert.equal(await send(), 1)
  await writeToOthers(world, alice)
  assert.ok(alice.mailbox.hasWrittenTo(bob.keys.agent))
  assert.ok(!alice.mailbox.hasWrittenTo(nameOf(-1)))
  assert.equal(await send(), 2)
  assert.deepEqual([way.carried.length, bob.mailbox.stats.duplicates], [2, 0])
})

test('a caller that waits until its mail is read gets the receipt after many other recipients', async () => {
  const world = new MailWorld()
  const { alice, bob, clock } = world
  world.way(alice, bob)
  world.way(bob, alice)
  let level: string | undefined
  void alice.mailbox
    .send(bob.keys.agent, 'data', Uint8Array.of(1), { receipt: 'read' })
    .then((receipt) => (level = receipt?.level))
  await world.settle()
  await writeToOthers(world, alice)
  bob.handlers.set('data', (given) => given.end())
  bob.mailbox.handlersChanged()
  await clock.advance(1000)
  assert.equal(level, 'read')
})
