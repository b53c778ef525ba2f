import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createAgent } from '@myelin/node'

// RFC 5737: no machine has an address of this network.
const missing = '/ip4/192.0.2.1/tcp/0'

test('an address that the machine lacks stops the start, with the way out', async () => {
  const message = /192\.0\.2\.1.*EADDRNOTAVAIL.*when that network is up/
  for (const keepsPorts of [false, true])
    await assert.rejects(createAgent({ listen: ['/ip4/127.0.0.1/tcp/0', missing], keepsPorts }), {
      message,
    })
})

test('a port in use is reported, whatever else works', async () => {
  await using first = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  const taken = (first.addresses[0] ?? '').split('/p2p/')[0] ?? ''
  await assert.rejects(createAgent({ listen: ['/ip4/127.0.0.1/tcp/0', taken] }), {
    code: 'TRANSPORT_IN_USE',
  })
})
