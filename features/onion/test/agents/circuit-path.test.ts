// Messages, requests and mail with the path `circuit`. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hiddenSwarm, names } from '@myelin/fixtures/agents/hidden-swarm'
import { patienceMs, privateSwarm } from '@myelin/fixtures/agents/private-swarm'
import type { NodeAgent } from '@myelin/node'
import { Simulation, verifies } from '@myelin/testkit'

const path = 'circuit'
const transportOf = (from: NodeAgent, to: NodeAgent) =>
  from.peers().find(({ agent }) => agent === to.id)?.transport

/** The first byte of each message, with the transport of the session that the recipient has then. */
function arrivalsAt(to: NodeAgent, from: NodeAgent): string[] {
  const arrived: string[] = []
  to.handle('data', ({ payload }) => {
    arrived.push(`${(payload as Uint8Array)[0]} ${transportOf(to, from)}`)
  })
  return arrived
}

test('messages with the path circuit take a route, in order, and so do the answers', {
  tags: ['slow'],
}, async () => {
  verifies('R269', 'R271')
  const { simulation, agent, agents, complete, part } = await hiddenSwarm(11)
  const [ann, fay] = [agent('ann'), agent('fay')]
  const arrived = arrivalsAt(fay, ann)
  ann.handle('echo', ({ payload }) => payload)
  await complete(ann.connect(fay.id), 'a direct session')
  const sent = [1, 2, 3].map((n) => ann.send(fay.id, 'data', Uint8Array.of(n), { path }))
  await complete(Promise.all(sent), 'the messages')
  assert.ok(await simulation.until(() => arrived.length === 3, patienceMs))
  assert.deepEqual(arrived, ['1 tunnel', '2 tunnel', '3 tunnel'])
  part('ann', 'fay')
  await complete(fay.request(ann.id, 'echo', Uint8Array.of(4), { path }), 'an answer')
  // One route has served both directions.
  const routes = [...agents.values()].map(({ network }) => network.onion.routes)
  assert.deepEqual(routes.toSorted(), [0, 0, 0, 1, 1, 1])
})

test('neither an agent on a route nor the end of a tunnel waits for it when it closes', async () => {
  const { simulation, agent, agents, complete } = await hiddenSwarm(11)
  const [ann, fay] = [agent('ann'), agent('fay')]
  fay.handle('echo', ({ payload }) => payload)
  const hop = () => [...agents.values()].find(({ network }) => network.onion.routes > 0)
  for (const closing of [hop, () => fay]) {
    const asked = () => ann.request(fay.id, 'echo', Uint8Array.of(1), { path })
    await complete(asked().catch(asked), 'an answer')
    const beganMs = simulation.nowMs
    await complete((closing() ?? assert.fail('no route')).close(), 'the close')
    assert.ok(simulation.nowMs - beganMs < 3000, `it took ${simulation.nowMs - beganMs} ms`)
  }
})

test('two agents that ask for a circuit at the same time both get one', {
  tags: ['slow'],
}, async () => {
  const { agent, complete } = await hiddenSwarm(12)
  const [ann, fay] = [agent('ann'), agent('fay')]
  const [atFay, atAnn] = [arrivalsAt(fay, ann), arrivalsAt(ann, fay)]
  const options = { path, delivery: 'at-least-once' } as const
  const both = [
    ann.send(fay.id, 'data', Uint8Array.of(1), options),
    fay.send(ann.id, 'data', Uint8Array.of(2), options),
  ]
  await complete(Promise.all(both), 'the messages')
  assert.match([...atFay, ...atAnn].join(), /^1 (tunnel|onion),2 (tunnel|onion)$/)
})

test('a direct call that is under way does not pass for a route', async () => {
  const { simulation, agent, complete } = await hiddenSwarm(13, {
    mesh: { isOn: true, topology: 'star', hubs: ['ann'] },
  })
  const [ben, fay] = [agent('ben'), agent('fay')]
  await simulation.advance(1000)
  await complete(ben.disconnect(fay.id), 'the end of a session')
  const [, info] = await complete(
    Promise.all([ben.connect(fay.id), ben.network.onion.hide(fay.id)]),
    'a route',
  )
  assert.deepEqual([info.transport, transportOf(ben, fay)], ['onion', 'onion'])
})

test('without enough agents a message is refused, mail waits, and neither takes the open session', async () => {
  const simulation = new Simulation({ seed: 14 })
  const agents = await privateSwarm(simulation, { names: ['ann', 'ben', 'fay'] })
  const [ann, fay] = [agents.get('ann'), agents.get('fay')] as [NodeAgent, NodeAgent]
  const arrived = arrivalsAt(fay, ann)
  const complete = (work: Promise<unknown>) => simulation.complete(work, patienceMs, 'the message')
  const one = Uint8Array.of(1)
  await complete(assert.rejects(ann.send(fay.id, 'data', one, { path }), /needs 3 other agents/))
  await complete(ann.mail.send(fay.id, 'data', one, { path, receipt: 'none' }))
  await complete(ann.send(fay.id, 'data', one, { path: 'mix' }))
  const mixed = ann.request(fay.id, 'data', one, { path: 'mix' as never })
  await complete(assert.rejects(mixed, { code: 'FABRIC_OPTION' }))
  await simulation.advance(20_000)
  await complete(ann.send(fay.id, 'data', Uint8Array.of(2), { delivery: 'at-least-once' }))
  assert.deepEqual(arrived, ['2 memory'])
})

test('mail with the path circuit gets its receipt, also from an agent that carries no routes', async () => {
  const simulation = new Simulation({ seed: 15 })
  const options = (name: string) => ({ onion: { isOn: name !== 'fay' } })
  const agents = await privateSwarm(simulation, { options })
  const [ann, fay] = [agents.get('ann'), agents.get('fay')] as [NodeAgent, NodeAgent]
  const arrived = arrivalsAt(fay, ann)
  const sent = ann.mail.send(fay.id, 'data', Uint8Array.of(1), { path, receipt: 'read' })
  const { level } = await simulation.complete(sent, patienceMs, 'a receipt')
  assert.deepEqual([level, arrived], ['read', ['1 tunnel']])
})

test('routes never begin at a hidden peer, so one member has to stay in the open', {
  tags: ['slow'],
}, async () => {
  const { agent, complete } = await hiddenSwarm(16)
  const ann = agent('ann')
  const [last, ...others] = names.slice(1).map(agent) as [NodeAgent, ...NodeAgent[]]
  for (const peer of others) {
    peer.handle('echo', ({ payload }) => payload)
    await complete(ann.request(peer.id, 'echo', Uint8Array.of(1), { path }), 'an answer')
  }
  const refused = ann.send(last.id, 'data', Uint8Array.of(1), { path })
  await complete(assert.rejects(refused, /whose session is not hidden/), 'a refusal')
  assert.equal(transportOf(ann, last), 'memory')
  await complete(ann.network.onion.unhide(agent('cem').id), 'a direct session')
  assert.equal(transportOf(ann, agent('cem')), 'memory')
  await complete(ann.send(last.id, 'data', Uint8Array.of(1), { path }), 'the message')
})

test('a hidden peer that has forgotten it and calls directly is moved to a route again', {
  tags: ['slow'],
}, async () => {
  const { simulation, agent, complete } = await hiddenSwarm(17)
  const [ann, fay] = [agent('ann'), agent('fay')]
  await complete(ann.network.onion.hide(fay.id), 'a route')
  // After this wish, fay knows as little as after a restart.
  await complete(ann.request(fay.id, 'onion-peer', Uint8Array.of(0)), 'an answer')
  await complete(fay.disconnect(ann.id), 'the end of the session')
  await complete(fay.connect(ann.id), 'a direct session')
  await simulation.advance(5000)
  assert.deepEqual([transportOf(ann, fay), transportOf(fay, ann)], ['onion', 'tunnel'])
  assert.deepEqual(fay.network.onion.peers, [ann.id])
})
