// Running agents follow the file of their mesh key.

import assert from 'node:assert/strict'
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { folderOf } from '@myelin/fixtures/folders'
import { MeshKey } from '@myelin/identity'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const listen = ['/ip4/127.0.0.1/tcp/0']
const refused = { code: 'SESSION_NOT_TRUSTED' }

function member(key: { keyFile: string } | { key: string }): Promise<NodeAgent> {
  return createAgent({ listen, mesh: { isOn: true, admission: 'accept', ...key } })
}

test('a new key shuts out the holders of the old one, and keeps those that follow the file', async (t) => {
  const keyFile = join(folderOf(t), 'mesh.key')
  const writeKey = () => {
    const key = MeshKey.generate(systemRandom).toText()
    writeFileSync(`${keyFile}.new`, key, { mode: 0o600 })
    renameSync(`${keyFile}.new`, keyFile)
    return key
  }
  const old = writeKey()
  await using ann = await member({ keyFile })
  await using bob = await member({ keyFile })
  await using lost = await member({ key: old })
  const [address = ''] = ann.addresses
  for (const one of [bob, lost]) await one.connect(address)
  await eventually(() => [bob, lost].every(({ id }) => ann.mesh?.member(id)?.state === 'alive'))

  const key = writeKey()
  await eventually(() => ann.trust.get(lost.id) === undefined)
  await eventually(() => ann.peers().every(({ agent }) => agent !== lost.id))
  await using thief = await member({ key: old })
  await assert.rejects(thief.connect(address), refused)
  assert.equal(ann.trust.get(lost.id), undefined)
  await using fresh = await member({ key })
  await fresh.connect(address)
  await eventually(() => [ann, fresh].every((one) => one.mesh?.member(bob.id)?.state === 'alive'))
  await eventually(() => bob.mesh?.member(ann.id)?.state === 'alive')
})
