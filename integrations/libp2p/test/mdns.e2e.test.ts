import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { Networks, skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { verifies } from '@myelin/testkit'

test('nodes find each other in the local network by multicast', {
  skip: skipWithoutNamespaces,
}, async () => {
  verifies('R261')
  await using networks = new Networks('lan')
  const machine = networks.machine('pair', { lan: '10.0.0.1' })
  machine.run('ip', ['route', 'add', 'default', 'dev', 'lan'])
  const program = join(import.meta.dirname, 'mdns-pair.ts')
  const output = machine.run(process.execPath, ['--conditions=@myelin/source', program])
  assert.equal(output, 'found\n')
})
