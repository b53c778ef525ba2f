// Agents that hide with whom they talk. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hiddenSwarm, type Name } from '@myelin/fixtures/agents/hidden-swarm'
import { patienceMs } from '@myelin/fixtures/agents/private-swarm'
import type { NodeAgent } from '@myelin/node'
import { type Simulation, verifies } from '@myelin/testkit'

async function echoing(seed: number) {
  const swarm = await hiddenSwarm(seed)
  for (const agent of swarm.agents.values()) agent.handle('echo', ({ payload }) => payload)
  return swarm
}

async function echo(simulation: Simulation, from: NodeAgent, to: NodeAgent, bytes = 5) {
  const payload = new Uint8Array(bytes).fill(7)
  const asked = from.request(to.id, 'echo', payload, { timeoutMs: patienceMs })
  const answer = await simulation.complete(asked, 2 * patienceMs, 'an answer')
  assert.deepEqual(new Uint8Array(answer.payload as Uint8Array), payload)
}

const sessionOf = (from: NodeAgent, to: NodeAgent) =>
  from.peers().find(({ agent }) => agent === to.id)

test('an agent talks to another without a connection between them', async () => {
  verifies('R269', 'R271')
  const { simulation, agents, part } = await echoing(3)
  const [ann, fay] = [agents.get('ann'), agents.get('fay')] as [NodeAgent, NodeAgent]
  await simulation.complete(ann.network.onion.hide(fay.id), patienceMs, 'a route')
  assert.equal(sessionOf(ann, fay)?.transport, 'onion')
  const carrying = [...agents.values()].filter(({ network }) => network.onion.routes > 0)
  assert.equal(carrying.length, 3)
  assert.ok(!carrying.includes(ann) && !carrying.includes(fay))
  part('ann', 'fay')
  await echo(simulation, ann, fay)
  await echo(simulation, ann, fay, 100_000)
})

test('when an agent on the route fails, the next message takes another route', {
  tags: ['slow'],
}, async () => {
  verifies('R272')
  const { simulation, agents } = await echoing(4)
  const [ann, fay] = [agents.get('ann'), agents.get('fay')] as [NodeAgent, NodeAgent]
  await simulation.complete(ann.network.onion.hide(fay.id), patienceMs, 'a route')
  assert.deepEqual(fay.network.onion.peers, [ann.id])
  const [lost] = [...agents].find(([, { network }]) => network.onion.routes > 0) as [
    Name,
    NodeAgent,
  ]
  simulation.host(lost).crash()
  await simulation.advance(90_000)
  await echo(simulation, ann, fay)
  // Whoever calls first, the call arrives through a tunnel at the other.
  assert.notEqual(sessionOf(ann, fay)?.transport, 'memory')
})

test('a route is replaced after ten minutes, and no message is lost', {
  tags: ['slow'],
}, async () => {
  verifies('R272')
  const { simulation, agents } = await echoing(5)
  const [ann, fay] = [agents.get('ann'), agents.get('fay')] as [NodeAgent, NodeAgent]
  await simulation.complete(ann.network.onion.hide(fay.id), patienceMs, 'a route')
  let sessions = 0
  ann.sessions.watch((event) => {
    if (event.kind === 'connected' && event.peer.agent === fay.id) sessions += 1
  })
  let answered = 0
  for (let minute = 0; minute < 12; minute += 1) {
    await echo(simulation, ann, fay)
    answered += 1
    await simulation.advance(60_000)
  }
  assert.equal(answered, 12)
  assert.ok(sessions > 0)
  assert.notEqual(sessionOf(ann, fay)?.transport, 'memory')
})

test('mail through mixes arrives, and its receipt comes back through them', async () => {
  const { simulation, agents, part } = await echoing(6)
  const [ann, fay] = [agents.get('ann'), agents.get('fay')] as [NodeAgent, NodeAgent]
  const arrived: Uint8Array[] = []
  fay.handle('data', ({ payload }) => void arrived.push((payload as Uint8Array).slice()))
  await simulation.advance(5000)
  part('ann', 'fay')
  const payload = new Uint8Array(5000).fill(3)
  const sentMs = simulation.nowMs
  const sent = ann.mail.send(fay.id, 'data', payload, { path: 'mix', receipt: 'read' })
  const receipt = await simulation.complete(sent, patienceMs, 'a receipt')
  assert.equal(receipt.level, 'read')
  assert.deepEqual(arrived, [payload])
  // Three agents hold back each packet for 50 ms on average, on both ways.
  assert.ok(simulation.nowMs - sentMs < 5000)
})
