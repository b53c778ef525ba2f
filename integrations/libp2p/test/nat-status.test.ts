import assert from 'node:assert/strict'
import { test } from 'node:test'
import { multiaddr } from '@multiformats/multiaddr'
import { preloadLibp2p } from '../src/optional-packages.ts'

await preloadLibp2p()
const { addressView } = await import('../src/nat-status.ts')

function statusOf(...known: readonly (readonly [address: string, verified: boolean])[]) {
  const addresses = known.map(([text, verified]) => ({ multiaddr: multiaddr(text), verified }))
  const addressManager = { getAddressesWithMetadata: () => addresses }
  return addressView({ addressManager: addressManager as never }).natStatus()
}

const inside = '/ip4/192.168.1.2/tcp/4001'
const outside = '/ip6/3fff::1/tcp/4001'

test('what others have seen and reached of us tells whether there is a NAT', () => {
  const nothing = { natType: 'unknown', publicAddress: undefined, requiresRelay: false }
  assert.deepEqual(statusOf([inside, true]), nothing)
  const hidden = { natType: 'nat', publicAddress: outside, requiresRelay: true }
  assert.deepEqual(statusOf([inside, true], [outside, false]), hidden)
  const open = { natType: 'open', publicAddress: outside, requiresRelay: false }
  assert.deepEqual(statusOf([inside, true], [outside, true]), open)
  const relay = `${outside}/p2p/12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA/p2p-circuit`
  assert.deepEqual(statusOf([relay, true]), nothing, 'an address at a relay is not ours')
})
