import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { silentLogger } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { createAgent } from '@myelin/node'
import { memoryGroupStore } from '../../src/storage/memory-store.ts'
import { sealedGroupStore } from '../../src/storage/sealed-store.ts'

test('a send after the agent has closed fails, and leaves the group whole', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-'))
  const options = { home: folder.path, logger: silentLogger }
  const agent = await createAgent(options)
  const group = await agent.groups.create('team')
  await agent.close()
  const send = () => group.send('text', Uint8Array.of(1))
  await assert.rejects(send, { code: 'NODE_GROUPS' })
  await assert.rejects(agent.groups.create('other'), { code: 'NODE_GROUPS' })
  // A failed write is tried again after a second.
  await sleep(1300)
  await assert.rejects(send, { code: 'NODE_GROUPS' })
  await using again = await createAgent(options)
  await (await again.groups.open('team')).send('text', Uint8Array.of(2))
})

test('nothing is sealed with a key that has been wiped', async () => {
  const [store, key] = [memoryGroupStore(), new Uint8Array(32).fill(7)]
  const sealed = sealedGroupStore(store, key, systemRandom)
  key.fill(0)
  await assert.rejects(sealed.write(new Map([['a', Uint8Array.of(1)]])), { code: 'GROUP_STATE' })
  assert.deepEqual(await store.read(''), [])
})
