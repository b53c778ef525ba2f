import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { createAgent } from '@myelin/node'

// RFC 5737: no machine has an address of this network.
const missing = '/ip4/192.0.2.1/tcp/0'

test('an address that the machine does not have keeps nobody from the others', async () => {
  const warnings: unknown[] = []
  const log: (typeof silentLogger)['log'] = (level, event, fields) => {
    if (level === 'warn') warnings.push([event, fields?.address])
  }
  const listen = [missing, '/ip4/127.0.0.1/tcp/0']
  await using agent = await createAgent({ listen, logger: { ...silentLogger, log } })
  assert.equal(agent.addresses.length, 1)
  assert.deepEqual(warnings, [['address-missing', missing]])
})

test('an agent without any address that works does not start', async () => {
  await assert.rejects(createAgent({ listen: [missing] }), /EADDRNOTAVAIL/)
})

test('a port in use is told of, whatever else works', async () => {
  await using first = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  const taken = (first.addresses[0] ?? '').split('/p2p/')[0] ?? ''
  await assert.rejects(createAgent({ listen: ['/ip4/127.0.0.1/tcp/0', taken] }), {
    code: 'TRANSPORT_IN_USE',
  })
})
