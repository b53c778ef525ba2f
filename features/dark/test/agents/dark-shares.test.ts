// A domain serves its guests, and neither side gets the rights of a member. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { localControl, type NodeAgent } from '@myelin/node'
import type { AgentCore } from '../../../../runtime/agent/src/core.ts'
import { lastingSwarm } from './lasting-swarm.ts'

const slow = { tags: ['slow'] }

async function withShop() {
  const swarm = await lastingSwarm(3)
  const received: string[] = []
  const shop = await swarm.open('fay', {
    prepare: (agent) => void agent.handle('*', ({ type }) => void received.push(type)),
  })
  const controlOf = (agent: object) =>
    localControl({ agent: agent as NodeAgent, clock: swarm.simulation.host('ann').clock })
  const ann = swarm.agent('ann')
  const { fabric } = ann as NodeAgent & AgentCore
  return { ...swarm, shop, received, controlOf, ann, fabric }
}

test('a guest is offered the shares for its role, and no others', slow, async () => {
  const { shop, ann, controlOf, complete } = await withShop()
  for (const role of ['guest', 'member']) {
    const terms = { name: role, host: '127.0.0.1', port: 1, peers: [], roles: [role] }
    await complete((await complete(controlOf(shop.agent).follow('share-port', terms))).next())
  }
  const { offers } = await complete(controlOf(ann).call('share-offers', { peer: shop.address }))
  assert.deepEqual(
    offers.map(({ kind, name }) => `${kind} ${name}`),
    ['port guest'],
  )
  await assert.rejects(complete(controlOf(shop.agent).call('share-offers', { peer: ann.id })), {
    code: 'SHARE_REFUSED',
  })
})

test('a domain that is trusted as a member learns nothing about the mesh', slow, async () => {
  const { simulation, shop, ann, fabric, received, complete } = await withShop()
  const entry = { agent: shop.agent.id, roles: ['member'], source: 'manual', addedMs: 0 } as const
  await complete(ann.trust.add(entry))
  await complete(ann.request(shop.address, 'echo', Uint8Array.of(1)))
  await simulation.advance(10_000)
  assert.deepEqual(received, [])
  const forbidden = { code: 'FABRIC_FORBIDDEN' }
  await assert.rejects(complete(fabric.stream(shop.agent.id, 'onion')), forbidden)
  const { types } = shop.agent
  types.register<Uint8Array>({
    name: 'mesh-record',
    encode: (bytes) => bytes,
    decode: (value) => ({ ok: true, value }),
  })
  await assert.rejects(complete(shop.agent.request(ann.id, 'mesh-record', new Uint8Array(32))))
})

test('trust add gives a domain a name and no rights, also after a removal', slow, async () => {
  const { simulation, shop, received, controlOf, agent, complete, stop, start } = await withShop()
  const call = controlOf(agent('ann')).call
  await complete(call('trust-remove', { agent: shop.address }))
  const added = await complete(call('trust-add', { agent: shop.address, name: 'store' }))
  assert.deepEqual([added.agent, added.roles], [shop.agent.id, ['service']])
  await stop('ann')
  const ann = await start('ann')
  await complete(ann.request('store', 'echo', Uint8Array.of(1)))
  await complete(ann.broadcast('json', 'for members'))
  await simulation.advance(10_000)
  assert.deepEqual(received, [])
  await assert.rejects(complete(shop.agent.request(ann.id, 'echo', Uint8Array.of(1))))
  for (const other of [agent('ben'), agent('cem')])
    assert.deepEqual(
      [other.sessions.known(shop.agent.id), other.mesh?.member(shop.agent.id)],
      [undefined, undefined],
    )
})
