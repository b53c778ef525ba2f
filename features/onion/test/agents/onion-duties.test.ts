// Hidden peers across restarts, removals and the end of the feature. In simulated time.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import { defineFeature } from '@myelin/feature'
import { type HiddenSwarm, hiddenSwarm, type Name } from '@myelin/fixtures/agents/hidden-swarm'
import { type CreateAgentOptions, createAgent, localControl, type NodeAgent } from '@myelin/node'
import { onionRoutes } from '@myelin/onion/feature'

const slow = { tags: ['slow'] }
const probe = defineFeature({ name: 'probe', open: ({ fabric }) => ({ fabric }) })

async function hiddenPair(seed: number) {
  const swarm = await hiddenSwarm(seed, { features: [probe] })
  const [ann, fay] = [swarm.agent('ann'), swarm.agent('fay')]
  return {
    ...swarm,
    ann,
    fay,
    hide: () => swarm.complete(ann.network.onion.hide(fay.id), 'a route'),
  }
}

async function restart(swarm: HiddenSwarm, name: Name, options: CreateAgentOptions = {}) {
  await swarm.complete(swarm.agent(name).close(), 'the end')
  const { clock, random, store, transports } = swarm.simulation.host(name).ports
  const common = { name, listen: [`/memory/${name}.1`], mesh: { isOn: true } }
  const created = createAgent({ ...common, clock, random, store, transports, ...options })
  return await swarm.complete(created, 'the boot')
}

async function routesOf(agent: NodeAgent) {
  return (await agent.health()).lines.filter(({ about }) => about === 'onion')
}

test('both ends stay hidden across a restart, from before they listen', slow, async () => {
  const swarm = await hiddenPair(1)
  await swarm.hide()
  for (const [name, peer] of [
    ['ann', swarm.fay.id],
    ['fay', swarm.ann.id],
  ] as const) {
    let atStart: readonly string[] | undefined
    await restart(swarm, name, {
      prepare: (agent) => {
        atStart = agent.sessions.known(peer)?.addresses
      },
    })
    assert.deepEqual(atStart, [`/onion/p2p/${peer}`])
  }
})

test(
  'the direct connection ends after the move, although a stream is open in it',
  slow,
  async () => {
    const { ann, fay, hide, complete, simulation } = await hiddenPair(2)
    fay.handleStream('data', () => new Promise(() => {}))
    const stream = await complete(ann.stream(fay.id, 'data'), 'a stream')
    stream.write(Uint8Array.of(1))
    await hide()
    const { fabric } = await ann.features.open(probe)
    const ways = () => fabric.sessionsWith(fay.id).map(({ transport }) => transport)
    assert.ok(await simulation.until(() => ways().join() === 'onion', 10_000), ways().join())
  },
)

test('an end lifts the hiding at both ends for good, and hiding works again', slow, async () => {
  const swarm = await hiddenPair(3)
  const { ann, fay, hide, complete } = swarm
  await hide()
  for (const _ of [1, 2]) {
    await complete(ann.features.end(onionRoutes), 'the end')
    assert.deepEqual([ann.network.onion.peers, fay.network.onion.peers], [[], []])
    if (_ === 1) await hide()
  }
  assert.deepEqual((await restart(swarm, 'fay')).network.onion.peers, [])
})

for (const builder of ['ann', 'fay'] as const)
  test(`a route that ${builder} builds during ann's end hides nobody again`, slow, async () => {
    const { ann, fay, agent, hide, complete, simulation } = await hiddenPair(3)
    // The wish to hide is sent before, beside or after the one that lifts the hiding.
    for (let leadMs = 0; leadMs <= 100; leadMs += 4) {
      await hide()
      await simulation.until(() => false, 5000)
      const build = () => agent(builder).network.onion.hide((builder === 'ann' ? fay : ann).id)
      const end = () => ann.features.end(onionRoutes)
      const first = builder === 'ann' ? end() : build()
      await simulation.until(() => false, leadMs)
      const second = builder === 'fay' ? end() : ann.network.onion.peers.length > 0 && build()
      await complete(Promise.all([first, second]), 'the end')
      await simulation.until(() => false, 5000)
      const hidden = [ann.network.onion.peers, fay.network.onion.peers]
      assert.deepEqual(hidden, [[], []], `with a lead of ${leadMs} ms`)
    }
  })

test('a removed agent is hidden no longer, and carries no route of this one', slow, async () => {
  const { ann, fay, agent, hide, complete, simulation } = await hiddenPair(4)
  await hide()
  await using control = localControl({ agent: ann, clock: simulation.host('ann').ports.clock })
  const remove = (id: string) => complete(control.call('trust-remove', { agent: id }), 'removal')
  const { ended } = await remove(fay.id)
  assert.deepEqual([ended, ann.network.onion.peers], [[{ kind: 'onion hiding' }], []])
  const before = await complete(ann.network.onion.circuits.build({}), 'a route')
  const middle = before.agents[1] ?? assert.fail()
  await remove(middle)
  await complete(
    before.stream.closed().catch(() => {}),
    'the end of the route',
  )
  for (let i = 0; i < 4; i += 1) {
    const { agents } = await complete(ann.network.onion.circuits.build({}), 'a route')
    assert.ok(!agents.includes(middle) && !agents.includes(agent('fay').id))
  }
})

test('health tells when no route can reach a hidden peer, and names none', slow, async () => {
  const { ann, fay, agent, hide, complete, simulation } = await hiddenPair(5)
  assert.deepEqual(await routesOf(ann), [])
  await hide()
  assert.deepEqual(
    (await routesOf(ann)).map(({ state }) => state),
    ['ok'],
  )
  for (const name of ['ben', 'cem'] as const) await complete(agent(name).close(), 'the end')
  await simulation.until(() => false, 40_000)
  const [line] = await routesOf(ann)
  assert.deepEqual([line?.check, line?.state], ['routes', 'fault'])
  assert.ok(!JSON.stringify(line).includes(fay.id))
})

test('the setting hides a peer, and no command lifts it', async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'myelin-onion-'))
  t.after(() => rmSync(home, { recursive: true }))
  await using ben = await createAgent({ listen: ['/memory/onion-duties.ben'] })
  const peer = { trust: [{ agent: ben.id }], peers: ben.addresses }
  await using ann = await createAgent({ home, ...peer, onion: { hide: [ben.id] } })
  await assert.rejects(ann.connect(ben.id), /an onion route needs/)
  await assert.rejects(ann.network.onion.unhide(ben.id), /onion\.hide/)
  await assert.rejects(ann.features.end(onionRoutes), /onion\.hide/)
  await using control = localControl({ agent: ann, clock: systemClock })
  const { remaining } = await control.call('trust-remove', { agent: ben.id })
  assert.match(remaining?.[0]?.note ?? '', /onion\.hide/)
})
