// Which addresses of a configuration are refused before an agent starts.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { loadConfiguration } from '@myelin/node'
import { findUnusableAddresses } from '../src/configuration/unusable-addresses.ts'

async function faultsOf(...listen: readonly string[]): Promise<readonly string[]> {
  const loaded = loadConfiguration({ flags: { listen } })
  assert.ok(loaded.ok)
  return (await findUnusableAddresses(loaded)).map(({ problem }) => problem)
}

test('the address of an agent behind a web site is fine, in both of its forms', async () => {
  const code = `${'B'.repeat(53)}A`
  assert.deepEqual(await faultsOf('/ip4/0.0.0.0/tcp/443/htx', `/ip6/::/tcp/443/htx/${code}`), [])
  const ways = ['tcp/443/tls', 'tcp/443/ws', 'tcp/443/tls/ws', 'udp/443/quic-v1']
  assert.deepEqual(await faultsOf(...ways.map((way) => `/ip4/0.0.0.0/${way}/htx`)), [])
})

test('what no transport supports is named', async () => {
  const [fault = '', ...others] = await faultsOf('/memory/site/htx')
  assert.match(fault, /^"\/memory\/site\/htx" /)
  assert.deepEqual(others, [])
})
