// Mail by way of a relay, between whole agents: sender and recipient are never there at the same time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { memoryStore, systemRandom } from '@myelin/base/system'
import { MemoryMailStore, verifyReceipt } from '@myelin/mail'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { eventually, verifies } from '@myelin/testkit'

/** An agent that can be closed and come back: its keys and its mail are kept, as files would be. */
function returning(options: CreateAgentOptions): () => Promise<NodeAgent> {
  const store = memoryStore()
  const mail = new MemoryMailStore(systemRandom)
  const mailStore = new Proxy(mail, {
    get(target, name) {
      if (name === 'close') return async () => {}
      const value = Reflect.get(target, name, target)
      return typeof value === 'function' ? value.bind(target) : value
    },
  })
  return () => createAgent({ ...options, store, mailStore })
}

test('mail reaches an agent that was never there with its sender, and its receipts come back', async () => {
  await using relay = await createAgent({
    name: 'relay',
    listen: ['/memory/relay-a'],
    relay: { isOn: true },
  })
  const use = [`/memory/relay-a/p2p/${relay.id}`]
  const [startAlice, startBob] = [
    returning({ name: 'alice', relay: { use } }),
    returning({ name: 'bob', relay: { use } }),
  ]
  const [alice, bob] = [await startAlice(), await startBob()]
  const addedMs = Date.now()
  for (const { id } of [alice, bob])
    await relay.trust.add({ agent: id, roles: ['relay'], source: 'manual', addedMs })
  const bobId = bob.id
  await alice.trust.add({ agent: bob.id, roles: ['member'], source: 'manual', addedMs })
  await bob.trust.add({ agent: alice.id, roles: ['member'], source: 'manual', addedMs })
  await bob.connect(relay.id)
  await bob.close()
  await alice.connect(relay.id)
  const stored = await alice.send(bobId, 'data', utf8Encode('hello'), { receipt: 'stored' })
  assert.equal(stored.signer, relay.id)
  assert.ok(verifyReceipt(stored.encoded, { keepers: [relay.id], level: 'stored' }).ok)
  const read = alice.send(bobId, 'data', utf8Encode('again'), { receipt: 'read' })
  await eventually(() => relay.network.relay?.service?.use.parcels === 2)
  await using back = await startBob()
  const got: (string | undefined)[] = []
  back.handle('data', ({ payload }) => {
    got.push(utf8Decode(payload))
  })
  const receipt = await read
  assert.deepEqual(got, ['hello', 'again'])
  assert.equal(receipt.signer, bobId)
  assert.equal(receipt.level, 'read')
  await eventually(() => relay.network.relay?.service?.use.parcels === 0)
  await alice.close()
})

test('mail goes by session, by relay and by bundle, as each fails, and back again', {
  tags: ['slow'],
}, async () => {
  verifies('R230', 'R232')
  const relay = await createAgent({
    name: 'relay',
    listen: ['/memory/relay-b'],
    relay: { isOn: true },
  })
  const use = [`/memory/relay-b/p2p/${relay.id}`]
  const dtn = { isOn: true, routing: 'epidemic' } as const
  await using courier = await createAgent({ name: 'courier', listen: ['/memory/courier-b'], dtn })
  await using alice = await createAgent({ name: 'alice', relay: { use }, dtn })
  const startBob = returning({ name: 'bob', listen: ['/memory/bob-b'], relay: { use }, dtn })
  const bob = await startBob()
  for (const one of [relay, courier, alice, bob])
    for (const { id } of [courier, alice, bob])
      if (id !== one.id)
        await one.trust.add({ agent: id, roles: ['member'], source: 'manual', addedMs: Date.now() })
  const got: (string | undefined)[] = []
  const listen = (agent: NodeAgent) =>
    agent.handle('data', ({ payload }) => void got.push(utf8Decode(payload)))
  const send = (text: string, receipt: 'sent' | 'stored' | 'read') =>
    alice.send(bob.id, 'data', utf8Encode(text), { receipt })
  const wayOf = () => alice.mail.box.explain(bob.id).path

  listen(bob)
  await alice.connect(`/memory/bob-b/p2p/${bob.id}`)
  assert.equal(wayOf(), 'direct')
  assert.equal((await send('by session', 'read')).signer, bob.id)
  await eventually(() => relay.peers().length === 2)
  await bob.close()
  // Each way gets a moment to open before the next one is taken.
  assert.equal((await send('by relay', 'stored')).signer, relay.id)
  await relay.close()
  await send('by bundle', 'sent')
  assert.equal(wayOf(), 'bundle')
  await alice.connect(courier.addresses[0] ?? '')
  await eventually(() => (courier.network.bundles?.node.usage.bundles ?? 0) > 0)

  await using back = await startBob()
  listen(back)
  await back.connect(courier.addresses[0] ?? '')
  await eventually(() => wayOf() === 'direct')
  const last = await send('by session again', 'read')
  assert.equal(last.signer, bob.id)
  // The relay is gone with what it had: the sender had kept it.
  assert.deepEqual(got, ['by session', 'by relay', 'by bundle', 'by session again'])
})
