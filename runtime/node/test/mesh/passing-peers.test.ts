// Members that come and go must not displace what an agent knows of the peers that it needs.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Encode } from '@myelin/base'
import { memoryStore, systemRandom } from '@myelin/base/system'
import { type AgentId, agentIdOf, MeshKey } from '@myelin/identity'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { knownPeersMax } from '../../../../packages/connections/src/limits.ts'
import { rememberedPeersMax } from '../../../../packages/home/src/limits.ts'
import { PeerMemory } from '../../../../packages/home/src/peer-memory.ts'

const stranger = (): AgentId => agentIdOf(systemRandom.fill(new Uint8Array(32)))
const meshOptions = () =>
  ({ key: MeshKey.generate(systemRandom).toText(), admission: 'accept' }) as const

test('a trusted and a connected peer can be called after the address book has filled up', async () => {
  const mesh = meshOptions()
  await using hub = await createAgent({ name: 'hub', listen: ['/memory/passing-hub'], mesh })
  await using friend = await createAgent({
    name: 'friend',
    listen: ['/memory/passing-friend'],
    mesh,
  })
  await using ann = await createAgent({ name: 'ann', mesh, trust: [{ agent: friend.id }] })
  await ann.connect(hub.addresses[0] as string)
  await ann.connect(friend.addresses[0] as string)
  await ann.disconnect(friend.id)
  for (let i = 0; i < knownPeersMax; i += 1)
    ann.sessions.learn({ agent: stranger(), addresses: ['/memory/x'] })
  await ann.disconnect(hub.id)
  for (const { id } of [hub, friend]) assert.equal((await ann.connect(id)).agent, id)
})

test('a member with a pass displaces no trusted peer from the stored addresses', async () => {
  const mesh = meshOptions()
  const store = memoryStore()
  const ids = Array.from({ length: rememberedPeersMax }, stranger)
  const [friend, oldest] = ids as [AgentId, AgentId]
  const stored = ids.map((agent) => ({ agent, addresses: ['/memory/x'], isJoined: false }))
  await store.put('peers.json', utf8Encode(JSON.stringify(stored)))
  await using ann = await createAgent({ name: 'ann', store, mesh, trust: [{ agent: friend }] })
  await using ben = await createAgent({ name: 'ben', listen: ['/memory/passing-ben'], mesh })
  await ann.connect(ben.addresses[0] as string)
  await eventually(async () => (await PeerMemory.open(store)).get(ben.id) !== undefined)
  const memory = await PeerMemory.open(store)
  assert.notEqual(memory.get(friend), undefined)
  assert.equal(memory.get(oldest), undefined)
})
