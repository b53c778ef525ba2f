// Agents that are called by dark names. In simulated time.

import assert from 'node:assert/strict'
import { mkdtemp, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { hiddenSwarm, type Name } from '@myelin/fixtures/agents/hidden-swarm'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { verifies } from '@myelin/testkit'

async function withShop(seed: number, settings?: CreateAgentOptions) {
  const swarm = await hiddenSwarm(seed, settings)
  const [ann, fay] = [swarm.agent('ann'), swarm.agent('fay')]
  const shop = await swarm.complete(fay.network.dark.open({ name: 'shop' }), 'the domain')
  shop.agent.handle('echo', ({ payload }) => payload)
  return { ...swarm, ann, fay, shop }
}

/** For the tests that leave the swarm as it is. */
const calm = withShop(1)

test('a request to a dark name works like any other', async () => {
  verifies('R269')
  const { ann, shop, complete } = await calm
  assert.match(shop.address, /^[a-z2-7]{56}\.dark$/)
  const asked = ann.request(shop.address, 'echo', Uint8Array.of(1, 2, 3))
  const answer = await complete(asked, 'an answer')
  assert.deepEqual(new Uint8Array(answer.payload as Uint8Array), Uint8Array.of(1, 2, 3))
  assert.equal(ann.peers().find((peer) => peer.agent === shop.agent.id)?.transport, 'dark')
})

test('each agent on the way sees its neighbours alone', async () => {
  verifies('R252', 'R271')
  const { agents, ann, fay, shop, complete } = await calm
  await complete(ann.request(shop.address, 'echo', Uint8Array.of(7)), 'an answer')
  for (const other of agents.values()) {
    if (other === ann || other === fay) continue
    assert.equal(other.sessions.known(shop.agent.id), undefined, 'it does not know the domain')
    assert.equal(other.mesh?.member(shop.agent.id), undefined)
    assert.ok(other.peers().every((peer) => peer.agent !== shop.agent.id))
    // The dashboard of every member asks for this.
    const links = await complete(other.request(ann.id, 'mesh-links', { agents: [] }), 'the links')
    assert.ok(!JSON.stringify(links.payload).includes(shop.agent.id))
  }
})

test('the list of services names no domain, and a domain tells its callers nothing', async () => {
  const { ann, shop, complete } = await calm
  await complete(ann.request(shop.address, 'echo', Uint8Array.of(7)), 'an answer')
  const atCaller = await complete(ann.network.services(), 'the list')
  assert.ok(!JSON.stringify(atCaller).includes(shop.agent.id))
  const atDomain = await complete(shop.agent.network.services(), 'the list')
  assert.ok(!JSON.stringify(atDomain).includes(ann.id))
  const asked = ann.request(shop.address, 'mesh-services', { types: [], topics: [] })
  await assert.rejects(complete(asked, 'a refusal'), { code: 'FABRIC_FORBIDDEN' })
})

test('a domain can be called while agents hold data back for random times', {
  tags: ['slow'],
}, async () => {
  verifies('R271', 'R284')
  const { simulation, ann, shop, complete } = await withShop(8, { onion: { delayMs: 100 } })
  const ask = () => ann.request(shop.address, 'echo', Uint8Array.of(7))
  await complete(ask(), 'an answer')
  const startMs = simulation.nowMs
  await complete(ask(), 'an answer')
  // Six agents hold back the request, and six the answer.
  assert.ok(simulation.nowMs - startMs > 300)
})

test('nobody reaches the agent of a domain outside of it, and it reaches nobody', async () => {
  const { agent, shop, complete } = await calm
  const { id } = shop.agent
  assert.deepEqual(shop.agent.addresses, [`/dark/p2p/${id}`])
  for (const address of [`/memory/fay.1/p2p/${id}`, `/tunnel/p2p/${id}`, `/onion/p2p/${id}`])
    await assert.rejects(complete(agent('ben').connect(address), 'the call'), address)
  const outward = shop.agent.connect(agent('ben').addresses[0] as string)
  await assert.rejects(complete(outward, 'the call'), /no transport here handles/)
})

test('a lost agent on the way, or where the domain waits, costs no acknowledged message', {
  tags: ['slow'],
}, async () => {
  verifies('R272')
  const { simulation, agents, ann, shop, complete } = await withShop(4)
  const arrived: number[] = []
  shop.agent.handle('data', ({ payload }) => void arrived.push((payload as Uint8Array)[0] ?? -1))
  const send = (value: number) =>
    ann.send(shop.address, 'data', Uint8Array.of(value), { delivery: 'at-least-once' })
  await complete(send(0), 'the first message')
  const pointsAt = (one: NodeAgent) => one.network.onion.place?.points ?? 0
  const isLost = ([, one]: [Name, NodeAgent]) => one !== ann && pointsAt(one) > 0
  const [lost, gone] = [...agents].find(isLost) as [Name, NodeAgent]
  simulation.host(lost).crash()
  for (let value = 1; value <= 5; value += 1) await complete(send(value), `message ${value}`)
  assert.deepEqual([...new Set(arrived)], [0, 1, 2, 3, 4, 5])
  const left = [...agents.values()].filter((one) => one !== gone)
  const points = () => left.reduce((sum, one) => sum + pointsAt(one), 0)
  assert.ok(await simulation.until(() => points() === 3, 120_000), 'it waits at another agent')
})

test('a private domain answers only callers with a key, until it is revoked', {
  tags: ['slow'],
}, async () => {
  const { agent, complete } = await hiddenSwarm(5)
  const [ann, ben, fay] = [agent('ann'), agent('ben'), agent('fay')]
  const opened = fay.network.dark.open({ name: 'office', isPrivate: true })
  const office = await complete(opened, 'the domain')
  office.agent.handle('echo', ({ payload }) => payload)
  const ask = (from: NodeAgent, address: string) =>
    complete(from.request(address, 'echo', Uint8Array.of(1)), 'an answer')
  await assert.rejects(ask(ben, office.address), /the domain is private/)
  const forAnn = await complete(office.invite('ann'), 'the invitation')
  assert.ok(forAnn.endsWith(`.${office.address}`))
  assert.equal(await office.invite('ann'), forAnn)
  await ask(ann, forAnn)
  assert.ok(!JSON.stringify(ann.peers()).includes(forAnn), 'the key is not shown')
  assert.deepEqual(office.callers, ['ann'])
  await complete(office.revoke('ann'), 'the revocation')
  await assert.rejects(ask(ann, forAnn), /the domain is private/)
  assert.notEqual(await complete(office.invite('ann'), 'the invitation'), forAnn)
})

test('routes to a domain are replaced when they are old or full, and no message is lost', {
  tags: ['slow'],
}, async () => {
  verifies('R269', 'R272')
  for (const policy of [{ rotateMs: 10_000 }, { rotateBytes: 30_000 }]) {
    const { simulation, ann, shop, complete } = await withShop(6, { onion: policy })
    for (let turn = 0; turn < 4; turn += 1) {
      const payload = new Uint8Array(10_000).fill(turn)
      const answer = await complete(ann.request(shop.address, 'echo', payload), 'an answer')
      assert.deepEqual(new Uint8Array(answer.payload as Uint8Array), payload)
      await simulation.advance(8_000)
    }
    assert.ok((shop.state?.answered ?? 0) >= 2, 'the caller has called again, by another route')
  }
})

test('a damaged name and a domain that is not there are told apart', {
  tags: ['slow'],
}, async () => {
  const { ann, fay, shop, complete } = await calm
  const found = await complete(ann.network.dark.resolve(shop.address), 'the look-up')
  assert.deepEqual([found.agent, found.fault, found.points], [shop.agent.id, undefined, 3])
  const first = shop.address.startsWith('a') ? 'b' : 'a'
  const damaged = first + shop.address.slice(1)
  await assert.rejects(ann.connect(damaged), { code: 'FABRIC_PEER_UNKNOWN' })
  await complete(fay.network.dark.remove('shop'), 'the removal')
  await assert.rejects(
    complete(ann.connect(shop.address), 'the call'),
    /it does not answer|no domain/,
  )
})

test('a domain keeps its name in the home of its agent, and opens over no other transport', async (t) => {
  const home = await mkdtemp(join(tmpdir(), 'myelin-dark-'))
  t.after(() => rm(home, { recursive: true, force: true }))
  const open = async () => {
    await using agent = await createAgent({ name: 'fay', home })
    const { dark } = agent.network
    assert.deepEqual(await dark.stored(), address === '' ? [] : ['shop'])
    return (await dark.open({ name: 'shop' })).address
  }
  let address = ''
  address = await open()
  assert.equal(await open(), address)
  const folder = join(home, 'dark', 'shop')
  assert.equal((await stat(folder)).mode & 0o777, 0o700)
  await assert.rejects(createAgent({ home: folder }), { code: 'NODE_HOME' })
  await using agent = await createAgent({ name: 'fay', home })
  for (const name of ['../shop', '', 'a/b'])
    await assert.rejects(agent.network.dark.open({ name }), { code: 'NODE_PEER' })
})
