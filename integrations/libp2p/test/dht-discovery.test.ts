// When an agent tells the DHT of itself, over days.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { AgentKeys, createPeerRecord } from '@myelin/identity'
import type { P2PNode } from '@myelin/libp2p'
import { VirtualClock } from '@myelin/testkit'
import { preloadLibp2p } from '../src/optional-packages.ts'

await preloadLibp2p()
const { dhtDiscovery } = await import('../src/dht-discovery.ts')

const [keys, others] = [AgentKeys.generate(systemRandom), AgentKeys.generate(systemRandom)]
const hourMs = 3_600_000

test('the record of an agent is put again before its holders drop it after two days', {
  tags: ['slow'],
}, async () => {
  const clock = new VirtualClock()
  const putsMs: number[] = []
  const contentRouting = {
    put: async () => void putsMs.push(clock.monotonicMs()),
    provide: async () => {},
    findProviders: async function* () {
      yield { id: others.agent }
    },
    get: async () => theirs.encoded,
  }
  const node = { agent: keys.agent, peers: [keys.agent], swarm: { contentRouting } }
  const recordOf = (agent: AgentKeys) => {
    const { publicKey: staticKey } = agent.staticKey
    return createPeerRecord(agent, { sequence: 1, nowMs: clock.wallMs(), staticKey })
  }
  const [record, theirs] = [recordOf(keys), recordOf(others)]
  const announcement = () => ({ agent: keys.agent, addresses: ['/ip4/192.0.2.1/tcp/1'], record })
  const host = {
    announcement,
    rendezvous: new Uint8Array(32),
    state: () => {},
    seen: () => {},
    gone: () => {},
  }
  const discovery = dhtDiscovery(node as unknown as P2PNode, clock)
  await using _running = await discovery.start(
    host as unknown as Parameters<typeof discovery.start>[0],
  )
  for (let hour = 0; hour < 50; hour += 1) await clock.advance(hourMs)
  const gapsMs = putsMs.slice(1).map((atMs, i) => atMs - (putsMs[i] ?? 0))
  assert.ok(gapsMs.length > 0, 'it is put again')
  // Not with each look either.
  assert.ok(gapsMs.every((gapMs) => gapMs > 12 * hourMs && gapMs < 48 * hourMs))
})
