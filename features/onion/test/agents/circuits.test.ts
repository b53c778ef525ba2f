// The onion routes of an agent: which agents they lead through, how many there are, and when they end. In simulated
// time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import { hiddenSwarm, type Name, names } from '@myelin/fixtures/agents/hidden-swarm'
import { type CreateAgentOptions, createAgent } from '@myelin/node'
import { verifies } from '@myelin/testkit'
import { Circuits } from '../../src/feature/circuits.ts'
import { EntryGuards } from '../../src/feature/entry-guards.ts'
import { type RelayAgent, type RelayHost, relayOf } from '../../src/feature/relay-agents.ts'

async function swarm(seed: number, onion: CreateAgentOptions['onion'] = {}) {
  const { simulation, agents, agent, complete, part } = await hiddenSwarm(seed, { onion })
  const ann = agent('ann')
  const { circuits } = ann.network.onion
  const build = (wish?: Parameters<typeof circuits.build>[0]) =>
    complete(circuits.build(wish), 'a route')
  /** The agents that carry routes now. */
  const carriers = () => [...agents.values()].filter(({ network }) => network.onion.routes > 0)
  return { simulation, circuits, build, carriers, part }
}

test('the settings are those of the requirement', async () => {
  verifies('R269')
  await using agent = await createAgent()
  const { hops, buildMs, idleMs, rotateMs, routesMax } = agent.configuration.onion
  assert.deepEqual(
    { hops, buildMs, idleMs, rotateMs, routesMax },
    { hops: 3, buildMs: 30_000, idleMs: 300_000, rotateMs: 600_000, routesMax: 100 },
  )
})

test('a route has three agents: the first stays the same, and the last changes', async () => {
  verifies('R269')
  const { simulation, build, carriers } = await swarm(1)
  const seen: string[][] = []
  const ends = new Set<string>()
  for (let i = 0; i < 8; i += 1) {
    const circuit = await build()
    seen.push(carriers().map(({ id }) => id))
    ends.add(circuit.last)
    circuit.cut()
    assert.ok(await simulation.until(() => carriers().length === 0, 5000))
  }
  assert.ok(seen.every(({ length }) => length === 3))
  const inAll = seen.reduce((common, route) => common.filter((id) => route.includes(id)))
  assert.equal(inAll.length, 1)
  assert.ok(ends.size > 1 && !ends.has(inAll[0] as string))
})

test('a route that was prepared serves the next caller', { tags: ['slow'] }, async () => {
  verifies('R269')
  const { simulation, circuits, build } = await swarm(2)
  await build({ isOneOfMany: true })
  await simulation.advance(1000)
  assert.equal(circuits.size, 2)
  const startMs = simulation.nowMs
  await build()
  const preparedMs = simulation.nowMs - startMs
  assert.equal(circuits.size, 2, 'the prepared route was used')
  await build()
  const newMs = simulation.nowMs - startMs - preparedMs
  assert.ok(preparedMs < newMs, `${preparedMs} ms instead of ${newMs} ms`)
})

test('an unused route ends after five minutes', { tags: ['slow'] }, async () => {
  verifies('R269')
  const { simulation, circuits, build, carriers } = await swarm(3)
  const [unused, used] = [await build(), await build()]
  for (let minute = 0; minute < 6; minute += 1) {
    assert.equal(circuits.size, minute < 5 ? 2 : 1)
    used.send({ kind: 'drop', data: new Uint8Array(0) })
    await simulation.advance(minute === 4 ? 70_000 : 60_000)
  }
  assert.equal(await unused.receive().catch(() => undefined), undefined)
  assert.equal(carriers().length, 3)
})

test('an agent has no more routes than its setting allows', async () => {
  verifies('R269')
  const { circuits, build } = await swarm(4, { routesMax: 2 })
  const first = await build()
  await build()
  await assert.rejects(build(), { code: 'TRANSPORT_EXHAUSTED' })
  first.cut()
  await first.stream.closed().catch(() => {})
  await build()
  assert.equal(circuits.size, 2)
})

test('building a route takes no more than thirty seconds', { tags: ['slow'] }, async () => {
  verifies('R269')
  const { simulation, circuits, build, part } = await swarm(5)
  for (const name of names.slice(1)) part('ann', name)
  const startMs = simulation.nowMs
  await assert.rejects(build())
  assert.ok(simulation.nowMs - startMs <= 30_000)
  assert.ok(circuits.size <= 1)
})

test('a route that cannot be built is replaced by one through other agents', {
  tags: ['slow'],
}, async () => {
  verifies('R272')
  const { build, part, simulation } = await swarm(6)
  part('cem', 'dia')
  part('ben', 'eva')
  for (let i = 0; i < 8; i += 1) {
    const circuit = await build()
    circuit.cut()
    await simulation.advance(100)
  }
})

/** The name of the first agent on all routes, of which none is left open. */
async function guardOf({ simulation, build, carriers }: Awaited<ReturnType<typeof swarm>>) {
  let common = names.map(String)
  for (let routes = 0; common.length > 1; routes += 1) {
    assert.ok(routes < 200, `${common} are on all routes`)
    const circuit = await build()
    common = common.filter((name) => carriers().some((one) => one.name === name))
    circuit.cut()
    assert.ok(await simulation.until(() => carriers().length === 0, 5000))
  }
  return common[0] as Name
}

test('routes are built at once after the first agent has crashed, while the mesh still lists it', {
  tags: ['slow'],
}, async () => {
  verifies('R272')
  const opened = await swarm(7)
  opened.simulation.host(await guardOf(opened)).crash()
  const startMs = opened.simulation.nowMs
  await Promise.all(Array.from({ length: 8 }, () => opened.build()))
  assert.ok(opened.simulation.nowMs - startMs < 1000)
})

test('a first agent that has fallen silent leaves time for a route through others', async () => {
  verifies('R272')
  const opened = await swarm(8, { buildMs: 4000 })
  const guard = await guardOf(opened)
  for (const name of names) opened.part(name, guard)
  await opened.build()
})

test('a route is good for one wish that costs others work', async () => {
  verifies('R284')
  const { simulation, build } = await swarm(9)
  for (const kind of ['extend', 'introduce'] as const) {
    const circuit = await build()
    const wish = async () => {
      circuit.send({ kind, data: new Uint8Array(1200) })
      return (await simulation.complete(circuit.receive(), 30_000, 'an answer'))?.kind
    }
    assert.equal(await wish(), 'failed')
    assert.equal(await wish().catch(() => undefined), undefined, 'the route has ended')
  }
})

test('a caller that floods the agent behind its first one leaves room for others on that way', {
  tags: ['slow'],
}, async () => {
  verifies('R284')
  const { simulation, agent, complete } = await hiddenSwarm(10)
  const [ben, cem] = await complete(
    Promise.all(
      (['ben', 'cem'] as const).map((name) =>
        relayOf(agent('ann') as unknown as RelayHost, agent(name).id),
      ),
    ),
    'their records',
  )
  const built = async (name: Name, count: number) => {
    const { configuration, network } = agent(name)
    const { clock, random } = simulation.host(name).ports
    using circuits = new Circuits({
      ...configuration.onion,
      hops: 2,
      routesMax: count,
      clock,
      random,
      draw: network.onion.draw,
      guards: new EntryGuards({
        store: memoryStore(),
        clock,
        logger: silentLogger,
        isThere: () => true,
      }),
      agent: () => agent(name),
      relays: async () => [ben as RelayAgent],
    })
    const routes = Array.from({ length: count }, () => circuits.build({ last: cem }))
    const settled = await complete(Promise.allSettled(routes), 'the routes')
    return settled.filter(({ status }) => status === 'fulfilled').length
  }
  assert.ok((await built('eva', 100)) < 60)
  assert.equal(await built('ann', 30), 30)
})
