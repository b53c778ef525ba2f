// Groups and vaults in a page and in an app, with an agent of Node.js.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { MemoryFile, nodeHost } from '@myelin/fixtures/browser/node-host'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { allEntries } from '../../../scripts/bundle-browser.ts'
import { embed } from '../src/embedded/index.ts'
import { groups } from '../src/features/groups.ts'
import { vaults } from '../src/features/vaults.ts'
import { inChromium, inPage, openAgent, openBrowser, openPage, openSite } from './browser-scene.ts'

const openInPage = `const { createAgent } = await import('/browser.mjs')
  const { groups } = await import('/browser-groups.mjs')
  const { vaults } = await import('/browser-vaults.mjs')
  window.agent = await createAgent({ home: 'team', features: [groups, vaults] })`

test('a page stays in its groups and keeps its vaults after it was closed', {
  ...inChromium,
  tags: ['slow'],
}, async (t) => {
  const site = await openSite(t, allEntries)
  const [desk, browser] = [await openAgent(t, site), await openBrowser(t)]
  const first = await openPage(browser, site)
  const joining = `${openInPage}; await agent.join(token); return agent.id`
  const id = await inPage<typeof desk.id>(first, { token: await desk.invite() }, joining)
  const board = await desk.vault.create('board')
  await board.set('task', 'water the plants')
  await board.permit(id, [{ may: ['read', 'write'] }])
  const teams = await Promise.all(
    [1, 3, 83].map((suite) => desk.groups.create(`s${suite}`, { suite })),
  )
  for (const team of teams) await team.invite(id)
  await eventually(() =>
    inPage(first, {}, 'return (await agent.groups.invitations()).length === 3'),
  )
  await inPage(
    first,
    {},
    `for (const name of ['s1', 's3', 's83']) await agent.groups.join(name)
    await (await agent.vault.join('board')).set('own', 7)`,
  )
  await first.close()
  for (const team of teams) await team.send('data', utf8Encode(`to ${team.name}`))
  await board.set('done', true)

  const second = await openPage(browser, site)
  const seen = await inPage(
    second,
    {},
    `${openInPage}
    const board = await agent.vault.get('board')
    const seen = [board.get('task'), board.get('own')]
    for (const name of ['s1', 's3', 's83']) {
      const team = await agent.groups.open(name)
      for await (const { payload } of team.messages()) {
        seen.push(new TextDecoder().decode(payload))
        break
      }
      await team.send('data', new TextEncoder().encode('back'))
    }
    return seen`,
  )
  assert.deepEqual(seen, ['water the plants', 7, 'to s1', 'to s3', 'to s83'])
  await eventually(() => inPage(second, {}, `return (await agent.vault.get('board')).get('done')`))
  await eventually(() => board.get('own') === 7)
  for (const team of teams)
    for await (const { from, payload } of team.messages()) {
      assert.deepEqual([from, utf8Decode(payload)], [id, 'back'])
      break
    }
})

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
  await second.join(await desk.invite())
  await again.permit(desk.id, [{ may: ['read'] }])
  const copy = await desk.vault.join('board')
  await eventually(() => copy.get('count') === 5)
  await second.vault.forget('board')
  await second.close()
  assert.ok(!Buffer.from(crashed.bytes ?? []).includes('vaults/'))
  assert.deepEqual(await (await open(crashed)).vault.list(), [])
})
