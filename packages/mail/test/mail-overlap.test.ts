// Sender and recipient of mail work at the same time, and repeat no work.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import { MailWorld } from '@myelin/fixtures/mail/mail-world'
import { agentIdOf } from '@myelin/identity'
import { eventually } from '@myelin/testkit'
import { keyOfParty, partyOfKey } from '../../mail/src/mailbox/mail-codec.ts'

test('a receipt does not wait for the handler of its mail', async () => {
  const world = new MailWorld()
  const { alice, bob } = world
  Object.assign(world.clock, { defer: systemClock.defer, deferLast: systemClock.deferLast })
  world.way(alice, bob)
  let handled = 0
  bob.handlers.set('data', () => {
    handled += 1
  })
  await alice.mailbox.send(bob.keys.agent, 'data', Uint8Array.of(1), {})
  assert.equal(handled, 0)
  await eventually(() => handled === 1)
})

test('the key of an agent is decoded once, and does not change with the buffer that it came in', () => {
  const key = Buffer.alloc(32)
  for (let i = 0; i < 20; i += 1) {
    const agent = partyOfKey(key.fill(i))
    assert.equal(agent, agentIdOf(key))
    assert.deepEqual(keyOfParty(agent), new Uint8Array(key))
    assert.equal(keyOfParty(agent), keyOfParty(agent))
  }
})
