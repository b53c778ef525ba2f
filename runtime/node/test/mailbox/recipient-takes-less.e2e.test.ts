// An agent with little memory takes messages of 64 KiB; those who write to it may send 16 MiB. On each way that there is, what is too
// large comes back with its reason, and what is not arrives, also right behind it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const limits = { messageBytesMax: 65_536 }
const size = (bytes: number) => new Uint8Array(bytes)

const trust = (agent: NodeAgent, others: readonly NodeAgent[]) =>
  Promise.all(
    others.map(({ id }) =>
      agent.trust.add({ agent: id, roles: ['member'], source: 'manual', addedMs: Date.now() }),
    ),
  )

test('by way of a relay, mail of every size around the limit arrives or comes back', async () => {
  await using relay = await createAgent({
    listen: ['/memory/takes-less-relay'],
    relay: { isOn: true },
  })
  const use = [`/memory/takes-less-relay/p2p/${relay.id}`]
  await using alice = await createAgent({ relay: { use } })
  await using bob = await createAgent({ limits, relay: { use } })
  await trust(relay, [alice, bob])
  await Promise.all([trust(alice, [bob]), trust(bob, [alice])])
  const got: number[] = []
  bob.handle<Uint8Array>('data', ({ payload }) => void got.push(payload.length))
  await Promise.all([alice, bob].map((agent) => agent.connect(relay.id)))
  const sizes = [200_000, 1, 60_000, 62_000, 62_500, 63_000, 63_500, 64_000, 65_536, 2]
  const sent = await Promise.allSettled(
    sizes.map((bytes) => alice.send(bob.id, 'data', size(bytes), { receipt: 'read' })),
  )
  const arrived = sizes.filter((_, i) => sent[i]?.status === 'fulfilled')
  assert.deepEqual(got, arrived)
  assert.ok(arrived.includes(62_000) && !arrived.includes(65_536), `${arrived}`)
  for (const outcome of sent)
    if (outcome.status === 'rejected') assert.match(outcome.reason.message, /accepts at most 65536/)
})

test('an answer that is too large for the one who asked is refused with the reason', async () => {
  await using alice = await createAgent({ listen: ['/memory/takes-less-answers'] })
  await using bob = await createAgent({ limits })
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  alice.handle<Uint8Array>('echo', ({ payload }) => size(1000 * payload.length))
  await assert.rejects(bob.request(alice.id, 'echo', size(200)), {
    code: 'FABRIC_HANDLER_REFUSED',
    message: /200000 bytes.*limits\.messageBytesMax/,
  })
  assert.equal(((await bob.request(alice.id, 'echo', size(2))).payload as Uint8Array).length, 2000)
})

test('as a bundle, as a message of a group and of a topic', async () => {
  const dtn = { isOn: true }
  const listen = ['/memory/takes-less']
  await using alice = await createAgent({ dtn, listen })
  await using bob = await createAgent({ dtn, limits })
  await using carol = await createAgent({ dtn })
  for (const agent of [bob, carol])
    await agent.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })

  // Bundles are cut into what the neighbour takes.
  const [from, to] = [alice, bob].map(({ network: { bundles } }) => bundles?.node ?? assert.fail())
  const destination = `${to?.node as 'dtn://b/'}box` as const
  for (const bytes of [300_000, 3])
    await from?.send({ destination, payload: size(bytes), lifetimeMs: 60_000 })
  const came: (number | undefined)[] = []
  while (came.length < 2) {
    const bundle = await to?.collect(destination)
    came.push(bundle?.delivery.payload.length)
    bundle?.done()
  }
  assert.deepEqual(came.toSorted(), [3, 300_000])

  const heard: string[] = []
  const name = (agent: NodeAgent) => (agent === bob ? 'bob' : 'carol')
  const team = await alice.groups.create('team')
  for (const agent of [bob, carol]) {
    await team.invite(agent.id)
    await eventually(async () => (await agent.groups.invitations()).length > 0)
    const group = await agent.groups.join('team')
    const read = async () => {
      for await (const { payload } of group.messages())
        heard.push(`${name(agent)} ${payload.length}`)
    }
    void read()
    agent.topics.subscribe<Uint8Array>('news', ({ payload }) => {
      heard.push(`${name(agent)} ${payload.length}`)
    })
  }
  for (const bytes of [100_000, 5]) await team.send('note', size(bytes))
  await eventually(() => heard.length === 3)
  assert.deepEqual(heard.splice(0).toSorted(), ['bob 5', 'carol 100000', 'carol 5'])
  const [letter] = alice.mail.box.deadLetters()
  assert.equal(letter?.peer, bob.id)
  assert.match(letter.reason, /accepts at most 65536/)

  const { delivered, failed } = await alice.topics.publish('news', size(100_001))
  assert.deepEqual([delivered, failed.map(({ agent }) => agent)], [1, [bob.id]])
  assert.match(failed[0]?.reason ?? '', /65536/)
  await alice.topics.publish('news', size(6))
  await eventually(() => heard.length === 3)
  assert.deepEqual(heard.toSorted(), ['bob 6', 'carol 100001', 'carol 6'])
})
