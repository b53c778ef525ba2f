// Groups on a slow link. All times are virtual.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { narrow, noise, VirtualHosts } from '@myelin/fixtures/networks/virtual-hosts'
import { messageBytesMax } from '../../src/limits.ts'

test('the largest messages are sent once, although their receipts take minutes', async (t) => {
  const network = new VirtualHosts(t, narrow)
  const [alice, bob] = await network.pair()
  const group = await alice.groups.create('crew')
  const invited = Promise.withResolvers<void>()
  await bob.groups.watch(({ kind }) => kind === 'invited' && invited.resolve())
  await network.run(Promise.all([group.invite(bob.id), invited.promise]))
  const joined = await network.run(bob.groups.join('crew'))
  const payloads = [noise(messageBytesMax), noise(messageBytesMax), noise(messageBytesMax)]
  network.stallAfter(20_000)
  await network.sendsOnce(3 * messageBytesMax, async () => {
    for (const payload of payloads) await group.send('note', payload)
    for await (const { payload } of joined.messages()) {
      assert.deepEqual(payload, payloads.shift())
      if (payloads.length === 0) return
    }
  })
})
