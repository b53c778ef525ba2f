// Mail that is sent while an agent starts, before its mixes have opened.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { patienceMs, privateSwarm } from '@myelin/fixtures/agents/private-swarm'
import { createAgent, type NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

test('strict mail that is sent before the mixes have opened waits for them', async () => {
  const simulation = new Simulation({ seed: 21 })
  const complete = <Value>(work: Promise<Value>) => simulation.complete(work, 5 * patienceMs, 'it')
  const agents = await privateSwarm(simulation, { names: ['ann', 'ben', 'cem', 'dia', 'eva'] })
  const eva = agents.get('eva') as NodeAgent
  const arrived: unknown[] = []
  eva.handle('data', ({ payload }) => void arrived.push(payload))
  const { clock, random, store, transports } = simulation.host('fay').ports
  let sent: Promise<unknown> | undefined
  const fay = await complete(
    createAgent({
      name: 'fay',
      listen: ['/memory/fay.1'],
      clock,
      random,
      store,
      transports,
      mesh: { isOn: true },
      mix: { mode: 'strict' },
      peers: eva.addresses,
      trust: [...agents.values()].map(({ id }) => ({ agent: id, roles: ['member'] })),
      prepare: (early) => {
        assert.equal(early.network.mix, undefined)
        sent = early.mail.send(eva.id, 'data', Uint8Array.of(1))
      },
    }),
  )
  const trust = (agent: NodeAgent) =>
    complete(agent.trust.add({ agent: fay.id, roles: ['member'], source: 'manual', addedMs: 0 }))
  for (const agent of agents.values()) await trust(agent)
  await complete(fay.connect(eva.id))
  fay.mesh?.join(eva.addresses)
  await complete(sent as Promise<unknown>)
  assert.ok(await simulation.until(() => arrived.length === 1, patienceMs))
  assert.ok((eva.network.mix?.status.received ?? 0) > 0, 'the mail has come through mixes')
})

test('strict mail does not go directly from an agent without a mesh', async () => {
  await using eva = await createAgent({ listen: ['/memory/strict-without-mesh'] })
  await using fay = await createAgent({ mix: { mode: 'strict' } })
  await fay.join(await eva.invite({ roles: ['member'] }), { roles: ['member'] })
  assert.match(fay.mail.explain(eva.id).reason, /waits for the path mix/)
})
