// Mail by way of a courier: sender and recipient never have a session, and no relay keeps anything.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

async function agents(t: { after(fn: () => Promise<void>): void }, ...names: readonly string[]) {
  const made = await Promise.all(
    names.map((name) => {
      const listen = name === 'courier' ? ['/memory/bundle-courier'] : []
      const options: CreateAgentOptions = { name, listen, dtn: { isOn: true, routing: 'epidemic' } }
      return createAgent(options)
    }),
  )
  for (const one of made) {
    t.after(() => one.close())
    for (const { id } of made) {
      if (id === one.id) continue
      await one.trust.add({ agent: id, roles: ['member'], source: 'manual', addedMs: Date.now() })
    }
    // As if they had met before.
    for (const other of made) one.network.relay?.records.learn(other.security.record())
  }
  return made
}

test('mail that no session and no relay can carry arrives once, and its receipt comes back', {
  tags: ['slow'],
}, async (t) => {
  const [alice, bob, courier] = (await agents(t, 'alice', 'bob', 'courier')) as [
    NodeAgent,
    NodeAgent,
    NodeAgent,
  ]
  const address = courier.addresses[0] ?? ''
  const got: (string | undefined)[] = []
  bob.handle('data', ({ payload, from }) => {
    assert.equal(from, alice.id)
    got.push(utf8Decode(payload))
  })
  assert.equal(alice.mail.box.explain(bob.id).path, 'bundle')
  const read = alice.send(bob.id, 'data', utf8Encode('the first mail'), { receipt: 'read' })
  await alice.send(bob.id, 'data', utf8Encode('the second mail'), { receipt: 'stored' })
  // The courier goes to and fro.
  await alice.connect(address)
  const kept = ({ network: { bundles } }: NodeAgent) => bundles?.node.usage.bundles
  await eventually(() => kept(courier) === kept(alice))
  await alice.disconnect(courier.id)
  await bob.connect(address)
  await eventually(() => got.length === 2)
  // Only sealed mail has gone through the courier's hands.
  for (const held of courier.network.bundles?.node.held() ?? []) {
    const bytes = courier.network.bundles?.node.read(held.id) ?? new Uint8Array()
    assert.equal(Buffer.from(bytes).includes('the first mail'), false)
  }
  await eventually(() => bob.network.bundles?.node.counts.sent !== 0)
  await bob.disconnect(courier.id)
  await alice.connect(address)
  const receipt = await read
  assert.equal(receipt.signer, bob.id)
  assert.equal(receipt.level, 'read')
  assert.deepEqual(got, ['the first mail', 'the second mail'])
})

test('mail that does not fit a bundle fails, and explain says that bundles have no neighbour', async () => {
  await using alice = await createAgent({ dtn: { isOn: true, bytesMax: 2 ** 20 } })
  await using bob = await createAgent({})
  await alice.trust.add({ agent: bob.id, roles: ['member'], source: 'manual', addedMs: 0 })
  alice.network.relay?.records.learn(bob.security.record())
  for (const path of ['bundle', 'auto'] as const)
    await assert.rejects(alice.mail.send(bob.id, 'data', new Uint8Array(600_000), { path }), {
      code: 'FABRIC_MAIL_FAILED',
      message: /too large/,
    })
  await alice.mail.send(bob.id, 'json', 'a note')
  assert.match(alice.mail.explain(bob.id).reason, /there is no neighbour/)
})
