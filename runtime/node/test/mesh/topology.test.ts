// Agents that reach only some of the others, and talk to all of them. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyBytes, utf8Decode, utf8Encode } from '@myelin/base'
import { createAgent, type NodeAgent } from '@myelin/node'
import { Simulation, verifies } from '@myelin/testkit'

verifies('R014')

const patienceMs = 60_000
const names = ['ann', 'ben', 'cem', 'dia', 'eva', 'fay']

type Shape = NodeAgent['configuration']['mesh']['topology']

/** Agents that trust each other and know the first. */
async function swarm(
  simulation: Simulation,
  topology: Shape,
  prefixes: readonly string[] = [],
): Promise<NodeAgent[]> {
  const agents: NodeAgent[] = []
  for (const [index, name] of names.entries()) {
    const { clock, random, store, transports } = simulation.host(name).ports
    const mesh = { isOn: true, topology, hubs: ['ann'] }
    const listen = [`/memory/${name}.1`]
    const created = createAgent({
      name: (prefixes[index] ?? '') + name,
      listen,
      clock,
      random,
      store,
      transports,
      mesh,
    })
    agents.push(await simulation.complete(created, patienceMs, 'the boot'))
  }
  for (const agent of agents)
    for (const { id } of agents) {
      if (id === agent.id) continue
      const entry = { agent: id, roles: ['member'], source: 'manual', addedMs: 0 } as const
      await simulation.complete(agent.trust.add(entry), patienceMs, 'the trust')
    }
  const [door, ...others] = agents as [NodeAgent, ...NodeAgent[]]
  for (const agent of others) agent.mesh?.join(door.addresses)
  const areComplete = () =>
    agents.every((agent) => agent.mesh?.topology.members().length === names.length)
  assert.ok(await simulation.until(areComplete, 20_000), 'everybody knows everybody')
  for (const agent of agents) agent.handle('echo', ({ payload }) => payload)
  return agents
}

/** Cuts the cables between members that the topology does not join. */
function cutOthers(simulation: Simulation, [first, ...rest]: readonly NodeAgent[]): void {
  const members = first?.mesh?.topology.members() ?? []
  const nameOf = new Map(
    [first as NodeAgent, ...rest].map(({ id, name }) => [id, name.replace(/.*\//, '')]),
  )
  for (const { agent, joined } of members)
    for (const other of members)
      if (other.agent !== agent && !joined.includes(other.agent))
        simulation.network.cut(nameOf.get(agent) ?? '', nameOf.get(other.agent) ?? '')
}

async function allPairsTalk(simulation: Simulation, agents: readonly NodeAgent[]): Promise<void> {
  const payload = Uint8Array.of(1, 2, 3)
  const questions = agents.flatMap((one) =>
    agents
      .filter((other) => other !== one)
      .map(async (other) => {
        const answer = await one.request(other.id, 'echo', payload, { timeoutMs: patienceMs })
        assert.deepEqual(new Uint8Array(answer.payload as Uint8Array), payload)
      }),
  )
  await simulation.complete(Promise.all(questions), 2 * patienceMs, 'an answer for all pairs')
}

for (const shape of ['star', 'ring'] as const) {
  test(`in a ${shape} whose members reach only their neighbours, everybody talks to everybody`, {
    tags: ['slow'],
  }, async () => {
    const simulation = new Simulation({ seed: 7 })
    const agents = await swarm(simulation, shape)
    cutOthers(simulation, agents)
    // Sessions over the cut cables end, and are opened again through others.
    await simulation.advance(60_000)
    await allPairsTalk(simulation, agents)
    const through = agents.flatMap((agent) => agent.peers()).map(({ transport }) => transport)
    assert.ok(through.includes('tunnel'))
    if (shape === 'ring') {
      const [, lost, ...left] = agents as [NodeAgent, NodeAgent, ...NodeAgent[]]
      simulation.host(lost.name).crash()
      await simulation.advance(90_000)
      await allPairsTalk(simulation, [agents[0] as NodeAgent, ...left])
    }
  })
}

test('a prefix is an address: it leads to the nearest member below it, and to the next when that one fails', {
  tags: ['slow'],
}, async () => {
  verifies('R082')
  const simulation = new Simulation({ seed: 7 })
  const prefixes = ['acme/', 'acme/east/', 'acme/east/', 'acme/west/', 'acme/west/', 'acme/west/']
  const agents = await swarm(simulation, 'hierarchical', prefixes)
  for (const agent of agents) agent.handle('data', () => utf8Encode(agent.name))
  cutOthers(simulation, agents)
  await simulation.advance(60_000)
  await allPairsTalk(simulation, agents)
  const [ann, ben, cem] = agents as [NodeAgent, NodeAgent, NodeAgent]
  const whoIs = async (prefix: string) => {
    const asking = cem.request(prefix, 'data', emptyBytes, { timeoutMs: patienceMs / 2 })
    return utf8Decode((await simulation.complete(asking, patienceMs, prefix)).payload as Uint8Array)
  }
  const west = agents.filter(({ name }) => name.startsWith('acme/west/'))
  const steps = ({ id }: NodeAgent) => cem.mesh?.topology.route(id)?.steps ?? 0
  const [head, second] = west.toSorted((a, b) => steps(a) - steps(b)) as [NodeAgent, NodeAgent]
  assert.ok(steps(head) > 1 && steps(head) < steps(second))
  assert.equal(await whoIs('acme/west'), head.name)
  assert.equal(await whoIs('acme/east'), ben.name)
  assert.equal(await whoIs('acme/ann'), ann.name)
  for (const nothing of ['acme/north', 'acme/we'])
    await assert.rejects(whoIs(nothing), { code: 'FABRIC_PEER_UNKNOWN' })
  assert.ok((cem.mesh?.topology.table().length ?? 9) <= 3)
  simulation.network.healAll()
  simulation.host(head.name.replace('acme/west/', '')).crash()
  await simulation.advance(90_000)
  const next = await whoIs('acme/west')
  assert.ok(next?.startsWith('acme/west/') && next !== head.name, `${next}`)
})
