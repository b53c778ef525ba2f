// The directory: events for who comes, changes and goes, over all ways together.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { type AgentId, AgentKeys } from '@myelin/identity'
import { Directory } from '@myelin/overlay'
import { VirtualClock } from '@myelin/testkit'

const { agent } = AgentKeys.generate(systemRandom)

function scene() {
  const clock = new VirtualClock()
  const directory = new Directory(clock)
  const events: string[] = []
  directory.watch(({ kind, found }) => events.push(`${kind} ${found.ways.join('+')}`))
  return { clock, directory, events }
}

test('an agent is there as long as one way says so', async () => {
  const { clock, directory, events } = scene()
  const addresses = ['/ip4/192.0.2.1/tcp/1']
  directory.seen('mdns', { agent, addresses, lifetimeMs: 1000 })
  directory.seen('mdns', { agent, addresses, lifetimeMs: 1000 })
  directory.seen('dht', { agent, addresses: ['/ip4/192.0.2.1/tcp/2'], lifetimeMs: 5000 })
  assert.equal(directory.get(agent)?.addresses.length, 2)
  await clock.advance(1001)
  assert.deepEqual(directory.get(agent)?.ways, ['dht'])
  await clock.advance(4000)
  assert.equal(directory.get(agent), undefined)
  assert.deepEqual(events, ['joined mdns', 'updated mdns+dht', 'updated dht', 'left dht'])
})

test('a goodbye counts for the way on which it came', () => {
  const { directory, events } = scene()
  directory.seen('static', { agent, addresses: [], lifetimeMs: Number.POSITIVE_INFINITY })
  directory.gone('mdns', agent)
  assert.deepEqual(events, ['joined static'])
  directory.gone('static', agent)
  assert.deepEqual(events.at(-1), 'left static')
})

test('a flood of agents ends at its bound', () => {
  const { directory } = scene()
  for (let i = 0; i < 5000; i += 1)
    directory.seen('dht', { agent: `agent-${i}` as AgentId, addresses: [], lifetimeMs: 1000 })
  assert.deepEqual([directory.list().length, directory.refused], [4096, 904])
})
