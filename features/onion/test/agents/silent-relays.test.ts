// Agents on an onion route that do not answer or do not read. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Agent, TunnelBase } from '@myelin/fabric'
import { hiddenSwarm } from '@myelin/fixtures/agents/hidden-swarm'
import { cellBytes } from '@myelin/privacy'
import { Simulation, verifies } from '@myelin/testkit'
import { CellWriter } from '../../src/feature/onion-cells.ts'

function writerTo(stream: Pick<TunnelBase, 'write' | 'drained' | 'finish'>) {
  const simulation = new Simulation({ seed: 1 })
  const { clock, random } = simulation.host('ann').ports
  const writer = new CellWriter({ stream: stream as TunnelBase, clock, random, delayMs: 10 })
  return { simulation, writer }
}

test('a route ends behind the cells that are held back', async () => {
  const events: string[] = []
  const { simulation, writer } = writerTo({
    write: ([first]) => events.push(`cell ${first}`) > 0,
    drained: async () => {},
    finish: () => void events.push('end'),
  })
  for (const n of [1, 2]) await writer.write(new Uint8Array(cellBytes).fill(n))
  writer.finish()
  await simulation.advance(1000)
  assert.deepEqual(events, ['cell 1', 'cell 2', 'end'])
})

test('cells with delays do not pile up for an agent that does not read', async () => {
  verifies('R067')
  const never = new Promise<void>(() => {})
  const { simulation, writer } = writerTo({ write: () => false, drained: () => never, finish() {} })
  let taken = 0
  const pour = async () => {
    for (; taken < 1000; taken += 1) await writer.write(new Uint8Array(cellBytes))
  }
  void pour()
  await simulation.advance(60_000)
  assert.ok(taken < 100, `${taken} cells`)
})

test('a destination that stays silent holds neither its caller nor the agents on the route', {
  tags: ['slow'],
}, async () => {
  verifies('R067', 'R272')
  const { simulation, agent, agents, complete } = await hiddenSwarm(2)
  const [ann, fay] = [agent('ann'), agent('fay')]
  // Tunnels to fay reach a handler that never answers.
  for (const other of agents.values()) {
    const { fabric } = other as unknown as { fabric: Pick<Agent, 'stream'> }
    const open = fabric.stream.bind(fabric)
    fabric.stream = (to, type) => open(to, type === 'tunnel' && to === fay.id ? 'data' : type)
  }
  fay.handleStream('data', (taken) => taken.closed().catch(() => {}))
  await complete(
    assert.rejects(ann.network.onion.hide(fay.id), /an agent on an onion route/),
    'a refusal',
  )
  await simulation.advance(1000)
  const routes = [...agents.values()].map(({ network }) => network.onion.routes)
  assert.deepEqual(routes, [0, 0, 0, 0, 0, 0])
})
