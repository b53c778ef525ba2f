// Connections that die in silence. All times are virtual.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { narrow } from '@myelin/fixtures/networks/virtual-hosts'
import { distantAgents, office, poor, pour } from './distant-agents.ts'

for (const shape of [office, narrow]) {
  test(`at ${shape.kbit} kbit/s, either side is answered within 15 s after a firewall has forgotten the connection`, async (t) => {
    const { network, clock, alice, bob, timed } = await distantAgents(t, shape)
    for (const [from, to] of [
      [alice, bob],
      [bob, alice],
    ] as const) {
      await clock.advance(6000)
      network.forgetConnections()
      const ms = await timed(from.request(to.id, 'json', 1))
      assert.ok(ms < 15_000, `${ms}`)
    }
    await clock.advance(20_000)
    assert.equal(alice.stats().sessions.open, 1)
  })
}

test('streams and acknowledged messages continue on a new connection', async (t) => {
  const { network, clock, alice, bob } = await distantAgents(t, poor)
  await clock.advance(6000)
  network.forgetConnections()
  await network.run(alice.send(bob.id, 'json', 1, { delivery: 'at-least-once' }), 15_000)
  const flow = await pour(bob, alice)
  network.unreachable.add('192.0.2.1')
  await clock.advance(5000)
  network.forgetConnections()
  flow.bytes = 0
  await clock.advance(15_000)
  assert.ok(flow.bytes > 0 && flow.error === undefined)
})

test('a session that cannot move gives way to a new one', async (t) => {
  const { network, alice, bob } = await distantAgents(t, office, { session: { roaming: false } })
  network.forgetConnections()
  const lost = network.run(alice.request(bob.id, 'json', 1), 14_000)
  await assert.rejects(lost, { code: 'SESSION_LOST' })
  await network.run(alice.request(bob.id, 'json', 1), 1000)
})

for (const roaming of [true, false]) {
  test(`outages of any length up to 20 s end no stream, ${roaming ? 'with' : 'without'} roaming`, async (t) => {
    const { network, clock, alice, bob } = await distantAgents(t, narrow, { session: { roaming } })
    const flows = [await pour(alice, bob), await pour(bob, alice)]
    for (const ms of [2500, 3500, 4500, 5500, 10_000, 20_000]) {
      network.stall(ms)
      await clock.advance(ms + 3000)
      for (const flow of flows) flow.bytes = 0
      await clock.advance(5000)
      for (const { bytes, error } of flows) assert.ok(bytes > 0 && !error, `${ms}: ${error}`)
    }
  })
}

test('a session moves to another address of its peer, unless that is denied', async (t) => {
  for (const deny of [[], ['192.0.2.3/32']]) {
    const { network, alice, bob } = await distantAgents(t, poor, { access: { deny } })
    for (const host of ['192.0.2.1', '192.0.2.2']) network.unreachable.add(host)
    network.forgetConnections()
    const answer = network.run(alice.request(bob.id, 'json', 1, { timeoutMs: 15_000 }))
    await (deny.length > 0 ? assert.rejects(answer) : answer)
  }
})
