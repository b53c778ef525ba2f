// Agents on an onion route that do not answer or do not read. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Agent, TunnelBase } from '@myelin/fabric'
import { hiddenSwarm } from '@myelin/fixtures/agents/hidden-swarm'
import { cellBytes } from '@myelin/privacy'
import { Simulation, verifies } from '@myelin/testkit'
import { CellWriter } from '../../src/feature/onion-cells.ts'

function writerTo(stream: Pick<TunnelBase, 'write' | 'drained' | 'finish'>, delayMs = 10) {
  const simulation = new Simulation({ seed: 1 })
  const { clock: base, random } = simulation.host('ann').ports
  const deferLast = (callback: () => void) => void base.setTimer(0, callback)
  const clock = Object.create(base, { deferLast: { value: deferLast } })
  const writer = new CellWriter({ stream: stream as TunnelBase, clock, random, delayMs })
  return { simulation, writer }
}

test('without a delay, the cells of one turn leave together, before the end', async () => {
  const events: unknown[] = []
  const write = ({ length }: Uint8Array) => events.push(length / cellBytes) > 0
  const finish = () => void events.push('end')
  const { simulation, writer } = writerTo({ write, drained: async () => {}, finish }, 0)
  for (let i = 0; i < 40; i += 1) await writer.write(new Uint8Array(cellBytes))
  await simulation.advance(1)
  await writer.write(new Uint8Array(cellBytes))
  writer.finish()
  await simulation.advance(1)
  assert.deepEqual(events, [31, 9, 1, 'end'])
})

test('gathered cells wait for a stream without room, and report its end', async () => {
  const room = Promise.withResolvers<void>()
  let isEnded = false
  const write = () => (isEnded ? assert.fail('the stream has ended') : false)
  const { simulation, writer } = writerTo({ write, drained: () => room.promise, finish() {} }, 0)
  await writer.write(new Uint8Array(cellBytes))
  await simulation.advance(1)
  isEnded = true
  const waiting = writer.write(new Uint8Array(cellBytes)).then(() => 'written')
  await simulation.advance(1)
  assert.equal(await Promise.race([waiting, 'waits']), 'waits')
  room.resolve()
  await assert.rejects(writer.write(new Uint8Array(cellBytes)), /has ended/)
})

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
