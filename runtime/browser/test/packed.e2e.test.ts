// The modules for pages and apps as the packed package has them, with an agent of Node.js.

import assert from 'node:assert/strict'
import { copyFileSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, type TestContext, test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { MemoryFile, nodeHost } from '@myelin/fixtures/browser/node-host'
import { Installation } from '@myelin/fixtures/samples/installation'
import { createAgent } from '@myelin/node'
import { eventually, runTool } from '@myelin/testkit'
import {
  inChromium,
  inPage,
  openAgent,
  openBrowser,
  openPage,
  type Site,
  serveModules,
} from './browser-scene.ts'

/** The files that docs/guides/web-pages.md tells you to serve. */
const pageFiles = ['browser.mjs', 'browser-groups.mjs', 'browser-vaults.mjs', 'browser-shared.mjs']

const openInPage = `const { createAgent } = await import('/browser.mjs')
  const { groups } = await import('/browser-groups.mjs')
  const { vaults } = await import('/browser-vaults.mjs')
  window.agent = await createAgent({ home: 'team', features: [groups, vaults] })`

let installation: Installation

before(async () => {
  installation = await Installation.open({ hasOptional: false })
})

after(() => installation[Symbol.asyncDispose]())

test('a page stays in its groups and keeps its vaults after it was closed', {
  ...inChromium,
  tags: ['slow'],
}, async (t) => {
  const site = await openPackedSite(t)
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

test('a feature refuses the agent of a second copy of the module', inChromium, async (t) => {
  const page = await openPage(await openBrowser(t), await openPackedSite(t))
  for (const name of ['groups', 'vaults']) {
    const mixing = `const { ${name} } = await import('/browser-${name}.mjs')
      await myelin.createAgent({ home: 'team', features: [${name}] })`
    await assert.rejects(inPage(page, {}, mixing), /two copies of Myelin/)
  }
})

test('the subpaths give an agent groups and vaults', async () => {
  const program = `import { createAgent } from 'myelin/browser'
    import { groups } from 'myelin/browser/groups'
    import { vaults } from 'myelin/browser/vaults'
    await using agent = await createAgent({ features: [groups, vaults] })
    const board = await agent.vault.create('board')
    await board.transaction((draft) => draft.set('task', 7))
    console.log((await agent.groups.create('team')).name, board.get('task'))`
  const cwd = installation.folder
  writeFileSync(join(cwd, 'page.mjs'), program)
  const { stdout, stderr } = await runTool(process.execPath, ['page.mjs'], { cwd })
  assert.deepEqual([stdout, stderr], ['team 7\n', ''])
})

test('an app without groups and vaults needs only three files', async () => {
  const folder = mkdtempSync(join(installation.folder, 'app-'))
  for (const name of ['browser.mjs', 'embedded.mjs', 'page-embedded.mjs'])
    copyFileSync(packedPath(name), join(folder, name))
  const { embed } = await import(pathToFileURL(join(folder, 'embedded.mjs')).href)
  await using desk = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  await using app = await (await embed(nodeHost(new MemoryFile()))).createAgent({ home: 'main' })
  assert.equal(
    await app.join(await desk.invite({ roles: ['member'] }), { roles: ['member'] }),
    desk.id,
  )
})

/** `/myelin.mjs` is a second copy of the main module. */
function openPackedSite(t: TestContext): Promise<Site> {
  const read = (name: string) => readFileSync(packedPath(name), 'utf8')
  const modules = new Map(pageFiles.map((name) => [`/${name}`, read(name)]))
  return serveModules(t, modules.set('/myelin.mjs', read('browser.mjs')))
}

function packedPath(name: string): string {
  return join(installation.folder, 'node_modules/myelin', name)
}
