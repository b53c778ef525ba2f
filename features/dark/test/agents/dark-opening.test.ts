// What an agent does with onion routes and dark names before their features have opened.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encodeDarkName } from '@myelin/dark/names'
import { publicKeyOf } from '@myelin/identity'
import { createAgent, type NodeAgent } from '@myelin/node'
import { darkAddress } from '@myelin/transport/hidden-address'

function opened({ features }: NodeAgent): readonly string[] {
  const own = features.list().filter(({ name }) => ['dark', 'mix', 'onion'].includes(name))
  return own.filter(({ isOpen }) => isOpen).map(({ name }) => name)
}

test('a dark name pins its agent to the dark address without opening a feature', async () => {
  await using ann = await createAgent()
  await using shop = await createAgent({ listen: ['/memory/dark-opening.shop'] })
  assert.equal(ann.sessions.resolve(encodeDarkName({ publicKey: publicKeyOf(shop.id) })), shop.id)
  ann.sessions.learn({ agent: shop.id, addresses: shop.addresses })
  assert.deepEqual(ann.sessions.known(shop.id)?.addresses, [darkAddress(shop.id)])
  const { onion, dark, mix } = ann.network
  assert.deepEqual([onion.peers, onion.routes, onion.circuits.size], [[], 0, 0])
  assert.deepEqual([dark.domains, mix, opened(ann)], [[], undefined, []])
})

test('a peer is hidden at once, before the routes are loaded', async () => {
  await using ben = await createAgent({ listen: ['/memory/dark-opening.ben'] })
  await using ann = await createAgent({ trust: [{ agent: ben.id }], peers: ben.addresses })
  const hiding = ann.network.onion.hide(ben.id)
  assert.deepEqual([ann.network.onion.peers, opened(ann)], [[ben.id], []])
  await assert.rejects(hiding, /an onion route needs 3 other agents/)
  assert.deepEqual([ann.peers(), opened(ann)], [[], ['onion']])
})

test('a domain that opens while its agent closes does not stay', async () => {
  const ann = await createAgent()
  const opening = assert.rejects(ann.network.dark.open({ name: 'shop' }), /the agent is closed/)
  await ann.close()
  await opening
  assert.deepEqual(ann.network.dark.domains, [])
})
