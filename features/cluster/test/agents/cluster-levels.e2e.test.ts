// The level of consensus is chosen for each decision.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { meshOf } from '@myelin/fixtures/agents/mesh-scene'
import { createAgent, type NodeAgent } from '@myelin/node'
import { Simulation, verifies } from '@myelin/testkit'

const bytes = (value: string) => new TextEncoder().encode(value)

/** Agents of which each has joined all others, over TCP. */
async function acquainted(names: readonly string[], open: AsyncDisposableStack) {
  const agents: NodeAgent[] = []
  for (const name of names) {
    const agent = await createAgent({ name, listen: ['/ip4/127.0.0.1/tcp/0'] })
    open.defer(() => agent.close({ drainMs: 0 }))
    for (const other of agents)
      await agent.join(await other.invite({ roles: ['member'] }), { roles: ['member'] })
    agents.push(agent)
  }
  return agents as [NodeAgent, ...NodeAgent[]]
}

test('agents in no cluster decide by gossip, and those that say nothing do not count', async () => {
  verifies('R044')
  await using open = new AsyncDisposableStack()
  const [ann, ...others] = await acquainted(['ann', 'ben', 'cem', 'dia', 'eva'], open)
  const [ben, cem] = others as [NodeAgent, NodeAgent]
  const heard: string[] = []
  ben.cluster.judge('lunch', (value, from) => heard.push(`${from} ${value.length}`) === 1)
  cem.cluster.judge('lunch', () => true)
  const decision = await ann.cluster.propose('lunch', bytes('soup'), {
    level: 'gossip',
    timeoutMs: 500,
  })
  assert.deepEqual(heard, [`${ann.id} 4`])
  assert.deepEqual(
    [decision.outcome, decision.level, decision.voters.length],
    ['accepted', 'gossip', 5],
  )
  assert.deepEqual(decision.votes, { [ben.id]: true, [cem.id]: true })
  // Ben is against it now, and one of two is no majority.
  const again = { level: 'gossip', timeoutMs: 500 } as const
  assert.equal((await ann.cluster.propose('lunch', bytes('soup'), again)).outcome, 'rejected')
})

test('a majority of all that were asked ends a vote by gossip early, and people vote too', async () => {
  await using open = new AsyncDisposableStack()
  const [ann, ben, cem] = (await acquainted(['ann', 'ben', 'cem'], open)) as [
    NodeAgent,
    NodeAgent,
    NodeAgent,
  ]
  ann.cluster.judge('lunch', () => true)
  const deciding = ann.cluster.propose('lunch', bytes('soup'), {
    level: 'gossip',
    timeoutMs: 60_000,
  })
  const seen = Promise.withResolvers<string>()
  using _watch = ben.cluster.watch((event) => event.kind === 'decision' && seen.resolve(event.id))
  const id = await seen.promise
  assert.equal((await ben.cluster.decisions()).get(id)?.topic, 'lunch')
  assert.equal(await ben.cluster.vote(id, true), true)
  assert.equal((await deciding).outcome, 'accepted')
  // The vote is over, which only the proposer knows.
  assert.equal(await cem.cluster.vote(id, true), false)
})

test('gossip reaches members of the mesh that have no session with the proposer', async () => {
  const simulation = new Simulation({ seed: 7 })
  const names = Array.from({ length: 12 }, (_, i) => `agent-${i}`)
  const agents = await meshOf(simulation, names)
  for (const [i, agent] of agents.entries()) agent.cluster.judge('rate', () => i % 4 !== 0)
  const [first] = agents as [NodeAgent]
  const deciding = first.cluster.propose('rate', bytes('0.1'), { level: 'gossip' })
  const { outcome, voters } = await simulation.complete(deciding, 60_000, 'the vote')
  assert.deepEqual([outcome, voters.length], ['accepted', 12])
})

test('a cluster gives the level that is asked for, or says why not', async () => {
  verifies('R044')
  await using open = new AsyncDisposableStack()
  const agents = await acquainted(['ann', 'ben', 'cem', 'dia'], open)
  const [ann] = agents
  for (const agent of agents) agent.cluster.judge('rate', () => true)
  const levelOf = async (level?: 'agreed' | 'raft' | 'pbft' | 'gossip') =>
    (await ann.cluster.propose('rate', bytes('0.1'), { ...(level && { level }) })).level
  await assert.rejects(levelOf(), { code: 'NODE_CLUSTER', message: /in no cluster/ })
  const members = agents.map(({ id }) => id)
  await Promise.all(agents.map((agent) => agent.cluster.start(members)))
  assert.deepEqual(
    [await levelOf(), await levelOf('raft'), await levelOf('gossip')],
    ['raft', 'raft', 'gossip'],
  )
  await assert.rejects(levelOf('pbft'), { code: 'NODE_CLUSTER', message: /--tolerates byzantine/ })
})

test('a cluster that tolerates lies decides by pbft', async () => {
  await using open = new AsyncDisposableStack()
  const agents = await acquainted(['ann', 'ben', 'cem', 'dia'], open)
  for (const agent of agents) agent.cluster.judge('rate', () => true)
  const members = agents.map(({ id }) => id)
  await Promise.all(agents.map((agent) => agent.cluster.start(members, { tolerates: 'lies' })))
  const decide = { level: 'pbft' } as const
  const { outcome, level } = await agents[0].cluster.propose('rate', bytes('0.1'), decide)
  assert.deepEqual([outcome, level], ['accepted', 'pbft'])
})
