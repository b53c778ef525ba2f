// Mail on slow and far links, directly and through relays. All times are virtual.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { far, narrow, noise, VirtualHosts } from '@myelin/fixtures/networks/virtual-hosts'
import type { LinkShape } from '@myelin/fixtures/networks/virtual-network'
import type { NodeAgent } from '@myelin/node'

const relayed = { path: 'relay', receipt: 'delivered' } as const

function sendAll(
  from: NodeAgent,
  to: NodeAgent,
  { count, bytes, ...options }: { count: number; bytes: number } & Partial<typeof relayed>,
) {
  return Promise.all(
    Array.from({ length: count }, () => from.mail.send(to.id, 'data', noise(bytes), options)),
  )
}

/** Alice and Bob use the same two relays. */
async function withRelays(t: TestContext, shape: LinkShape) {
  const network = new VirtualHosts(t, shape)
  const options = { relay: { isOn: true } }
  const relays = [await network.start('first', options), await network.start('second', options)]
  const use = relays.map(({ id }, at) => `/ip4/192.0.2.${at + 1}/tcp/4001/p2p/${id}`)
  const [alice, bob] = await network.pair({ relay: { use } })
  for (const relay of relays)
    for (const agent of [alice, bob])
      await network.run(
        agent.join(await relay.invite({ roles: ['member'] }), { roles: ['member'] }),
      )
  bob.handle('data', () => {})
  return { network, alice, bob, relays }
}

test('a mail that takes minutes is sent once, and so is the one behind it', async (t) => {
  const network = new VirtualHosts(t, narrow)
  const [alice, bob] = await network.pair()
  network.stallAfter(20_000)
  await network.sendsOnce(4_400_000, () => sendAll(alice, bob, { count: 2, bytes: 2_200_000 }))
})

test('mail fills a far link', async (t) => {
  const network = new VirtualHosts(t, far)
  const [alice, bob] = await network.pair()
  await network.run(sendAll(alice, bob, { count: 100, bytes: 65_536 }))
  const used = await network.sendsOnce(400 * 65_536, () =>
    sendAll(alice, bob, { count: 400, bytes: 65_536 }),
  )
  assert.ok(used > 0.85, `${used}`)
})

test('a large mail goes to one relay, and once from there, although both hops stall', async (t) => {
  const { network, alice, bob } = await withRelays(t, narrow)
  for (const delayMs of [3000, 60_000]) network.stallAfter(delayMs)
  await network.sendsOnce(2 * 1_200_000, () =>
    sendAll(alice, bob, { count: 1, bytes: 1_200_000, ...relayed }),
  )
})

test('mail that is still on its way to a relay is not repeated for want of a receipt', async (t) => {
  const { network, alice, bob } = await withRelays(t, narrow)
  await network.run(sendAll(alice, bob, { count: 1, bytes: 1, ...relayed }))
  await network.clock.advance(590_000)
  await network.sendsOnce(2 * 600_000, () =>
    sendAll(alice, bob, { count: 1, bytes: 600_000, ...relayed }),
  )
})

test('a mail that a relay is handing over does not go to the next one', async (t) => {
  const { network, alice, bob } = await withRelays(t, narrow)
  await network.run(sendAll(alice, bob, { count: 1, bytes: 1, ...relayed }))
  await network.clock.advance(570_000)
  await network.sendsOnce(2 * 600_000, () =>
    sendAll(alice, bob, { count: 1, bytes: 600_000, ...relayed }),
  )
})

test('relayed mail fills far links', async (t) => {
  const { network, alice, bob } = await withRelays(t, { ...far, kbit: 4000 })
  const send = (count: number) => sendAll(alice, bob, { count, bytes: 40_000, ...relayed })
  await network.run(send(60))
  // Both hops carry it at the same time.
  const used = (await network.sendsOnce(2 * 200 * 40_000, () => send(200))) / 2
  assert.ok(used > 0.6, `${used}`)
})

test('the largest mails cross 256 kbit/s once on each path', { tags: ['slow'] }, async (t) => {
  const { network, alice, bob } = await withRelays(t, narrow)
  const mails = { count: 3, bytes: 16 * 2 ** 20 - 65_536 }
  await network.sendsOnce(3 * mails.bytes, () => sendAll(alice, bob, mails))
  await network.sendsOnce(6 * mails.bytes, () => sendAll(alice, bob, { ...mails, ...relayed }))
})
