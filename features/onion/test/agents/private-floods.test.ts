// A member of the mesh that asks others for more than its share of routes and packets. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { patienceMs, privateSwarm } from '@myelin/fixtures/agents/private-swarm'
import type { NodeAgent } from '@myelin/node'
import { mixPacketBytes } from '@myelin/privacy'
import { Simulation, verifies } from '@myelin/testkit'
import { PeerAllowance } from '../../src/feature/peer-allowance.ts'

test('one peer cannot take the routes of others, and routes that lead nowhere end', {
  tags: ['slow'],
}, async () => {
  verifies('R067')
  const simulation = new Simulation({ seed: 21 })
  const agents = await privateSwarm(simulation, { names: ['ann', 'ben', 'cem'] })
  const [ann, ben, cem] = [...agents.values()] as [NodeAgent, NodeAgent, NodeAgent]
  ben.handle('echo', ({ payload }) => payload)
  const ask = (from: NodeAgent) => {
    const opened = from.stream(ben.id, 'onion')
    return simulation.complete(opened, patienceMs, 'a stream')
  }
  for (let i = 0; i < 130; i += 1) await ask(ann)
  await simulation.advance(100)
  const taken = ben.network.onion.routes
  assert.ok(taken >= 100 && taken < 110, `${taken} routes`)
  await ask(cem)
  await simulation.advance(100)
  assert.equal(ben.network.onion.routes, taken + 1)
  await simulation.advance(11_000)
  assert.equal(ben.network.onion.routes, 0)
  // Packets that no key opens are refused, and the agent goes on.
  const packet = new Uint8Array(mixPacketBytes)
  for (let i = 0; i < 20; i += 1)
    await simulation.complete(ann.send(ben.id, 'mix-packet', packet), patienceMs, 'a packet')
  const answered = cem.request(ben.id, 'echo', new Uint8Array(3))
  assert.equal((await simulation.complete(answered, patienceMs, 'an answer')).type, 'echo')
})

test('a few peers cannot take all routes of an agent', { tags: ['slow'] }, async () => {
  const simulation = new Simulation({ seed: 23 })
  const names = ['ann', 'ben', 'cem', 'dia', 'eva', 'fay'] as const
  const agents = [...(await privateSwarm(simulation, { names })).values()]
  const [relay, late, ...greedy] = agents as [NodeAgent, NodeAgent, ...NodeAgent[]]
  const ask = async (from: NodeAgent, count: number) => {
    const opened = Array.from({ length: count }, () => from.stream(relay.id, 'onion'))
    await simulation.complete(Promise.all(opened), patienceMs, 'streams')
    await simulation.advance(50)
  }
  for (const [count, pauseMs] of [
    [100, 4_500],
    [85, 3_800],
    [71, 0],
  ] as const) {
    for (const one of greedy) await ask(one, count)
    await simulation.advance(pauseMs)
  }
  assert.equal(relay.network.onion.routes, 1024)
  await ask(late, 10)
  assert.equal(relay.network.onion.routes, 1024 + 4)
})

test('each peer has an allowance of its own, which fills up again', () => {
  const simulation = new Simulation({ seed: 22 })
  const { clock } = simulation.host('ann').ports
  const allowance = new PeerAllowance(clock, { perSecond: 10, burst: 5 })
  const [one, other] = ['one', 'other'] as unknown as [NodeAgent['id'], NodeAgent['id']]
  const taken = Array.from({ length: 10 }, () => allowance.take(one)).filter(Boolean)
  assert.equal(taken.length, 5)
  assert.equal(allowance.take(other), true)
  simulation.advanceAtOnce(250)
  assert.deepEqual(
    [allowance.take(one), allowance.take(one), allowance.take(one)],
    [true, true, false],
  )
})
