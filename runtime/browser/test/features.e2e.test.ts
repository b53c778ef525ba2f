// Groups and vaults in an app, with an agent of Node.js. packed.e2e.test.ts has them in a page.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryFile, nodeHost } from '@myelin/fixtures/browser/node-host'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { embed } from '../src/embedded/index.ts'
import { groups } from '../src/features/groups.ts'
import { vaults } from '../src/features/vaults.ts'

test('the vault of an app is whole after cleaning and a crash, and can be forgotten', async (t) => {
  const file = new MemoryFile()
  const open = async (its: MemoryFile) => {
    const myelin = await embed(nodeHost(its))
    const app = await myelin.createAgent({ home: 'main', features: [groups, vaults] })
    t.after(() => app.close())
    return app
  }
  const first = await open(file)
  await first.groups.create('alone')
  const vault = await first.vault.create('board')
  for (let i = 0; i < 12; i += 1) await vault.set('task', `old ${i}`)
  await vault.add('count', 2)
  await vault.set('gone', 1)
  await vault.delete('gone')
  await vault.clean(0)
  await vault.add('count', 3)
  const crashed = Object.assign(new MemoryFile(), { bytes: file.read() })
  await first.close()

  const second = await open(crashed)
  const again = await second.vault.get('board')
  assert.deepEqual(
    ['task', 'count', 'gone'].map((key) => again.get(key)),
    ['old 11', 5, undefined],
  )
  assert.equal((await second.vault.check('board')).isWhole, true)
  assert.equal((await second.groups.open('alone')).isMember, true)
  await using desk = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  await second.join(await desk.invite({ roles: ['member'] }), { roles: ['member'] })
  await again.permit(desk.id, [{ may: ['read'] }])
  const copy = await desk.vault.join('board')
  await eventually(() => copy.get('count') === 5)
  await second.vault.forget('board')
  await second.close()
  assert.ok(!Buffer.from(crashed.bytes ?? []).includes('vaults/'))
  assert.deepEqual(await (await open(crashed)).vault.list(), [])
})
