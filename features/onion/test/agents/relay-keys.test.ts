// A member's record may name any bytes as its key. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hiddenSwarm } from '@myelin/fixtures/agents/hidden-swarm'

test('a member with an unusable key is on no path, and cover traffic goes on', {
  tags: ['slow'],
}, async () => {
  const { simulation, agent, complete } = await hiddenSwarm(5, { mix: { coverMs: 500 } })
  const [ann, ben, fay] = [agent('ann'), agent('ben'), agent('fay')]
  const own = ben.security.record()
  const keys = own.keys.map((key) => ({ ...key, publicKey: key.publicKey.map(() => 0) }))
  const record = { ...own, sequence: own.sequence + 1, keys }
  ann.sessions.learn({ agent: ben.id, addresses: [], record })
  const before = ann.network.mix?.status.received ?? 0
  await simulation.until(() => false, 5_000)
  assert.ok((ann.network.mix?.status.received ?? 0) > before)
  for (let i = 0; i < 3; i += 1) {
    const asked = ann.network.mix?.request(fay.id, 'echo', Uint8Array.of(i)) ?? assert.fail()
    assert.deepEqual([...(await complete(asked, 'an answer'))], [i])
  }
})
