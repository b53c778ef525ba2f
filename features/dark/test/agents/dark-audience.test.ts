// A dark domain and its callers get what is addressed to them, and nothing else. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memoryStore } from '@myelin/base/system'
import type { Fabric } from '@myelin/fabric'
import { hiddenSwarm } from '@myelin/fixtures/agents/hidden-swarm'
import { publicKeyOf } from '@myelin/identity'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import type { AgentCore } from '../../../../runtime/agent/src/core.ts'
import { targetOf } from '../../../../runtime/daemon/src/control/control-targets.ts'

const slow = { tags: ['slow'] }
const anyway = { type: 'json', ifUnheard: 'ignore' } as const

/** Ann has called the domain once. Both note whatever reaches them. */
async function afterCall(name: string, settings?: CreateAgentOptions) {
  const swarm = await hiddenSwarm(1, settings)
  const [ann, fay] = [swarm.agent('ann'), swarm.agent('fay')]
  const shop = await swarm.complete(fay.network.dark.open({ name }), 'the domain')
  const [atAnn, atShop] = [notes(ann), notes(shop.agent)]
  shop.agent.handle('echo', ({ payload }) => payload)
  const call = () => swarm.complete(ann.request(shop.address, 'echo', Uint8Array.of(1)), 'a call')
  await call()
  const wait = () => swarm.simulation.until(() => false, 3_000)
  await wait()
  return { ...swarm, ann, shop, atAnn, atShop, call, wait }
}

function notes(agent: Pick<NodeAgent, 'handle' | 'topics'>): string[] {
  const noted: string[] = []
  agent.handle('*', ({ type }) => void noted.push(type))
  agent.topics.subscribe('*', ({ topic }) => void noted.push(topic))
  return noted
}

test('a domain that was called gets no publication, broadcast or roster', slow, async () => {
  // A policy file may give its role everything, as the default one does.
  const everything = { sends: ['*'], receives: ['*'], publishes: true, subscribes: true }
  const policy = { member: everything, service: everything }
  const { ann, shop, atShop, agent, complete, wait } = await afterCall('shop', { policy })
  const atBen = notes(agent('ben'))
  await wait()
  await complete(ann.assistants.join({ name: 'coder', client: 'test' }), 'a desk')
  const published = await complete(ann.topics.publish('plans', 'x', anyway), 'the publication')
  const sent = await complete(ann.broadcast('json', 'x'), 'the broadcast')
  await wait()
  assert.deepEqual(atShop, [])
  assert.ok(atBen.includes('plans') && atBen.includes('json'))
  assert.deepEqual([published, sent.delivered.length], [{ delivered: 1, failed: [] }, 5])
  assert.deepEqual(sent.failed, [])
  await complete(ann.send(shop.address, 'json', 'for you'), 'a message')
  await wait()
  assert.deepEqual(atShop, ['json'])
})

test('a domain and its caller tell each other no version', slow, async () => {
  const { ann, shop, agent } = await afterCall('shop')
  const heard = (by: unknown, of: Pick<NodeAgent, 'id'>) =>
    (by as AgentCore).contacts.versionOf(of.id)
  assert.deepEqual([heard(ann, shop.agent), heard(shop.agent, ann)], [undefined, undefined])
  assert.match(heard(ann, agent('ben')) ?? '', /^\d/)
})

test('a caller gets what its domain publishes only while the domain trusts it', slow, async () => {
  const { ann, shop, atAnn, complete, call, wait } = await afterCall('shop')
  const entry = { source: 'manual', addedMs: 0 } as const
  await complete(ann.trust.add({ ...entry, agent: shop.agent.id, roles: ['member'] }), 'trust')
  await wait()
  const tell = async () => {
    await call()
    await wait()
    await complete(shop.agent.topics.publish('prices', 1, anyway), 'the publication')
    await complete(shop.agent.broadcast('json', 1), 'the broadcast')
    await wait()
    return atAnn.splice(0)
  }
  assert.deepEqual(await tell(), [])
  const toShop = ann.topics.publish('orders', 1, { type: 'json' })
  await assert.rejects(complete(toShop, 'the publication'), { code: 'FABRIC_NO_SUBSCRIBER' })
  const roles = ['subscriber', 'publisher']
  await complete(shop.agent.trust.add({ ...entry, agent: ann.id, roles }), 'trust')
  await wait()
  assert.deepEqual(await tell(), ['prices', 'json'])
  assert.equal((await complete(ann.topics.publish('orders', 1, anyway), 'it')).delivered, 1)
})

test('a domain that was called is given no bundles of others to carry', slow, async () => {
  const dtn = { isOn: true, routing: 'epidemic' } as const
  const { ann, shop, complete, wait } = await afterCall('shop', { dtn })
  let bundles = 0
  const decode = (value: Uint8Array) => ({ ok: true, value }) as const
  shop.agent.types.register<Uint8Array>({ name: 'bundle', encode: (bytes) => bytes, decode })
  shop.agent.handle('bundle', () => Uint8Array.of(++bundles))
  const bundle = { destination: 'dtn://away/mail', payload: Uint8Array.of(1) } as const
  const { node } = ann.network.bundles ?? assert.fail()
  await complete(node.send({ ...bundle, lifetimeMs: 60_000 }), 'the bundle')
  await wait()
  assert.equal(bundles, 0)
})

test('no member finds out from an agent that it has called a domain', slow, async () => {
  const { ann, shop, agent, complete } = await afterCall('shop')
  const ask = async ({ id }: { readonly id: NodeAgent['id'] }) => {
    const asked = agent('ben').request(ann.id, 'mesh-record', publicKeyOf(id))
    return ((await complete(asked, 'the record')).payload as Uint8Array).length
  }
  assert.ok((await ask(agent('cem'))) > 0)
  assert.equal(await ask(shop.agent), 0)
  // What a member's tunnel or onion route would make her open.
  const { fabric } = ann as NodeAgent & { readonly fabric: Fabric }
  for (const type of ['tunnel', 'onion'])
    await assert.rejects(complete(fabric.stream(shop.agent.id, type), type), {
      code: 'FABRIC_FORBIDDEN',
    })
})

test('a relay does not pass on the record of a domain that it has called', slow, async () => {
  const { ann, shop, agent, complete } = await afterCall('shop', { relay: { isOn: true } })
  const ask = async ({ id }: { readonly id: NodeAgent['id'] }) => {
    const asked = agent('ben').request(ann.id, 'relay-record', publicKeyOf(id))
    return ((await complete(asked, 'the record')).payload as Uint8Array).length
  }
  assert.ok((await ask(agent('cem'))) > 0)
  assert.equal(await ask(shop.agent), 0)
})

test('a domain does not get what is meant for a peer by taking its name', slow, async () => {
  const { ann, agent, complete } = await afterCall('ben')
  assert.equal(targetOf(ann, 'ben'), agent('ben').id)
  assert.equal(await complete(ann.network.discovery.whenPeer('ben'), 'ben'), agent('ben').id)
})

test('a domain that has lost the list of its callers is private', slow, async () => {
  const store = memoryStore()
  const open = async (isPrivate?: boolean) => {
    await using agent = await createAgent()
    return (await agent.network.dark.open({ name: 'office', store, isPrivate })).isPrivate
  }
  assert.equal(await open(true), true)
  await store.delete('dark.json')
  assert.equal(await open(), true)
})
