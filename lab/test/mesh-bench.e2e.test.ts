import assert from 'node:assert/strict'
import { test } from 'node:test'
import { skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { verifies } from '@myelin/testkit'
import { bench } from '../bench/mesh.bench.ts'

test('the bench of the mesh measures latency, throughput, lookups, circuits and gossip', async () => {
  verifies('R297')
  const { rows } = await bench.run({ isQuick: true })
  const measured = (what: string) => rows.filter(({ metric }) => metric.startsWith(what))
  for (const what of [
    'connection latency',
    'throughput',
    'lookup',
    'circuit build',
    'gossip delay',
  ]) {
    assert.notDeepEqual(measured(what), [], what)
    for (const { metric, value } of measured(what)) assert.ok(value > 0, metric)
  }
  assert.deepEqual(JSON.parse(JSON.stringify(rows)), rows)
})

const skip = skipWithoutNamespaces

for (const part of ['sessions', 'full view']) {
  test(`the simulator agrees with whole agents: ${part}`, { skip }, async () => {
    const { rows } = await bench.run({ isQuick: true, only: `whole agents, ${part}` })
    const factor = rows.find(({ metric }) => metric.endsWith('largest factor to the simulator'))
    assert.equal(factor?.met, true, JSON.stringify(rows))
  })
}
