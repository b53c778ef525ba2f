// Ticket keys across rotations, restores and removals, and the health of a site. On loopback.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import { folderOf } from '@myelin/fixtures/folders'
import { htx } from '@myelin/htx/feature'
import {
  confirmRestore,
  createAgent,
  createAgentForTask,
  localControl,
  restoreFolder,
  saveFolder,
} from '@myelin/node'
import { skipWithoutTool } from '@myelin/testkit'

const slow = { tags: ['slow'] }
const listen = ['/ip4/127.0.0.1/tcp/0/ws/htx']

test(
  'a connected peer has the new key after a rotation, also when it restarts',
  slow,
  async (t) => {
    const home = folderOf(t)
    await using site = await createAgent({ name: 'site', listen })
    const before = await createAgent({ home })
    await before.join(await site.invite({ roles: ['member'] }), { roles: ['member'] })
    await site.network.htx.rotate({ graceMs: 0 })
    await before.close()
    await using after = await createAgent({ home })
    assert.equal((await after.connect(site.id)).transport, 'htx')
  },
)

test('a restore accepts no ticket key until the owner confirms it', slow, async (t) => {
  const root = folderOf(t)
  const [home, from, folder] = [join(root, 'home'), join(root, 'saved'), join(root, 'again')]
  const first = await createAgent({ home })
  for (const name of ['bob', 'eva']) await first.network.htx.issue(name)
  const [own, bob, eva] = (await first.network.htx.keys()).map(({ code }) => code)
  await saveFolder({ folder: home, target: from })
  await first.close()
  const { todo } = await restoreFolder({ from, folder })
  await confirmRestore(folder)
  assert.match(todo.join(), /own, bob, eva.*myelin htx ticket --confirm NAME/)
  for (const isLast of [false, true]) {
    await using agent = await createAgent({ home: folder, listen })
    const keys = agent.network.htx
    const known = async () =>
      (await keys.keys()).map(({ code }) => code).filter((one) => [own, bob, eva].includes(one))
    const isHeld = async () => (await agent.health()).lines.some(({ check }) => check === 'keys')
    assert.deepEqual([await known(), await isHeld()], [[], true])
    if (!isLast) continue
    for (const name of ['bob', 'own']) await keys.confirm(name)
    await keys.revoke('eva')
    await keys.confirm('all')
    assert.deepEqual([await known(), await isHeld()], [[own, bob], false])
    assert.ok(agent.addresses[0]?.includes(own as string))
  }
})

test('one process has the keys; a removal revokes one, and an end all', slow, async (t) => {
  const home = folderOf(t)
  {
    await using site = await createAgent({ home, listen })
    await using bob = await createAgent({ name: 'bob' })
    await bob.join(await site.invite({ roles: ['member'] }), { roles: ['member'] })
    for (const name of ['bob', 'eva']) await site.network.htx.issue(name)
    await using second = await createAgentForTask({ home })
    await assert.rejects(second.network.htx.revoke('eva'), { code: 'NODE_FEATURE' })
    await using control = localControl({ agent: site, clock: systemClock })
    const { ended, remaining } = await control.call('trust-remove', { agent: bob.id })
    assert.deepEqual(ended, [{ kind: 'HTX key', name: 'bob' }])
    assert.equal(remaining?.[0]?.command, 'myelin htx ticket --rotate')
    const names = (await site.network.htx.keys()).map(({ name }) => name)
    assert.deepEqual(names, [undefined, 'eva'])
    await assert.rejects(site.features.end(htx), /listens behind a web site/)
  }
  await using agent = await createAgent({ home })
  await agent.features.end(htx)
  assert.equal(existsSync(join(home, 'htx.key')), false)
  assert.equal((await agent.network.htx.keys()).length, 1)
})

test('health warns of a site certificate near its end', {
  skip: skipWithoutTool('openssl'),
}, async (t) => {
  const folder = folderOf(t)
  const [keyFile, certFile] = [join(folder, 'key.pem'), join(folder, 'cert.pem')]
  for (const [days, state] of [
    [2, 'warning'],
    [60, 'ok'],
  ] as const) {
    const words = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=site'
    const rest = ['-days', `${days}`, '-keyout', keyFile, '-out', certFile]
    execFileSync('openssl', [...words.split(' '), ...rest], { stdio: 'ignore' })
    const tls = { key: readFileSync(keyFile, 'utf8'), cert: readFileSync(certFile, 'utf8') }
    await using site = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0/htx'], tls })
    const line = (await site.health()).lines.find(({ check }) => check === 'site-certificate')
    assert.equal(line?.state, state)
    assert.equal(Math.round((line?.figures?.remaining_seconds ?? 0) / 86_400), days)
  }
})
