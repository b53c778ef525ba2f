import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { silentLogger } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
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

test('frames that arrive while an agent closes are no failures, and come again', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-'))
  const errors: string[] = []
  const log = (level: string, event: string) => void (level === 'error' && errors.push(event))
  const options = { home: folder.path, logger: { ...silentLogger, log } }
  await using ann = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'], logger: silentLogger })
  const bob = await createAgent(options)
  await bob.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
  const group = await ann.groups.create('team')
  await group.invite(bob.id)
  await eventually(() => bob.groups.join('team').catch(() => undefined))
  // This is the first step of closing.
  await Object(bob.features).close(0)
  await group.send('text', Uint8Array.of(1))
  await sleep(300)
  await bob.close()
  assert.deepEqual(errors, [])
  await using again = await createAgent(options)
  await again.connect(ann.id)
  const reopened = await again.groups.open('team')
  await eventually(() => reopened.unread === 1)
})
