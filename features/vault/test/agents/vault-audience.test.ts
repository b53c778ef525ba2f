// Whom an agent tells about its vaults without being asked, in simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Fabric } from '@myelin/fabric'
import { hiddenSwarm } from '@myelin/fixtures/agents/hidden-swarm'
import type { NodeAgent } from '@myelin/node'
import { AgentNetwork } from '../../src/feature/vault-network.ts'

test('a domain that was called is not asked to repair a vault', { tags: ['slow'] }, async () => {
  const { agent, complete } = await hiddenSwarm(1)
  const ann = agent('ann') as NodeAgent & { readonly fabric: Fabric }
  const shop = await complete(agent('fay').network.dark.open({ name: 'shop' }), 'the domain')
  shop.agent.handle('echo', ({ payload }) => payload)
  await complete(ann.request(shop.address, 'echo', Uint8Array.of(1)), 'a call')
  const asked = new AgentNetwork(ann.fabric, { mayOffer: () => true }).connected()
  assert.ok(asked.includes(agent('ben').id))
  assert.equal(asked.includes(shop.agent.id), false)
})
