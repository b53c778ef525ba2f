import assert from 'node:assert/strict'
import { mkdirSync, renameSync } from 'node:fs'
import { type TestContext, test } from 'node:test'
import { type Assistant, isSameProject } from '@myelin/assistants'
import { systemClock } from '@myelin/base/system'
import { openAgent, openLaptop, openLiar } from '@myelin/fixtures/assistants/assistants-scene'
import { checkoutAround } from '../../src/feature/project/checkout.ts'
import { ProjectReader } from '../../src/feature/project/project-reader.ts'
import { openRepositories, takes } from './repositories.ts'

async function openMachine(t: TestContext) {
  const repositories = openRepositories(t)
  const start = () => openAgent(t, { name: 'laptop', home: repositories.at('home') })
  let agent = await start()
  const join = (folder: string, more: object = {}) =>
    agent.assistants.join({ client: 'kit', folder: repositories.at(folder), ...more })
  const restart = async () => {
    await agent.close({ drainMs: 0 })
    agent = await start()
  }
  return { ...repositories, join, restart, agent: () => agent }
}

async function conflict(one: Assistant, other: Assistant): Promise<boolean> {
  assert.ok(await takes(one, 'deploy'))
  const isFree = await takes(other, 'deploy')
  for (const assistant of [one, other]) await assistant.release('deploy')
  return !isFree
}

test('clones on another machine are the same project, and other repositories are not', async (t) => {
  const { at, git, create, put, commit } = openRepositories(t)
  using laptop = new ProjectReader('laptop', systemClock)
  using server = new ProjectReader('server', systemClock)
  const keyOf = (reader: ProjectReader, folder: string) =>
    reader.keyOf(checkoutAround(at(folder)) ?? assert.fail(folder), { waitMs: 30_000 })
  create('shop')
  put('shop/second')
  commit('shop')
  git('shop', 'remote', 'add', 'origin', 'https://anna:secret@example.org/acme/shop.git')
  git('.', 'clone', '--quiet', 'shop', 'fork')
  git('fork', 'remote', 'set-url', 'origin', 'git@example.org:ben/store.git')
  git('fork', 'switch', '--quiet', '--orphan', 'pages')
  put('fork/index.html')
  commit('fork')
  for (const name of ['near', 'far'])
    git('.', 'clone', '--quiet', '--depth=1', `file://${at('shop')}`, name)
  git('far', 'remote', 'set-url', 'origin', 'ssh://git@example.org/acme/shop')
  git('.', 'clone', '--quiet', '--bare', 'shop', 'bare/shop.git')
  git('bare/shop.git', 'worktree', 'add', '--quiet', at('bare/main'), 'main')
  create('other/shop')

  const key = await keyOf(laptop, 'shop')
  assert.doesNotMatch(key, /secret|anna|example/)
  for (const folder of ['fork', 'near', 'far', 'bare/main'])
    assert.ok(isSameProject(key, await keyOf(server, folder)), folder)
  assert.match(await keyOf(server, 'bare/main'), /^shop#/)
  assert.ok(!isSameProject(key, await keyOf(server, 'other/shop')))
  git('fork', 'config', 'myelin.project', 'store')
  assert.equal(await keyOf(server, 'fork'), 'store')
})

test('a lease stays when its folder becomes a repository and gets its first commit', async (t) => {
  const { at, create, git, join, agent } = await openMachine(t)
  for (const folder of ['a/app', 'b/app']) mkdirSync(at(folder), { recursive: true })
  const first = await join('a/app')
  assert.ok(!(await conflict(first, await join('b/app'))))
  assert.ok(await takes(first, 'src'))
  create('a/app')
  git('a/app', 'worktree', 'add', '--quiet', at('fix'))
  assert.ok(!(await takes(await join('fix'), 'src/a.ts')))
  const named = await agent().assistants.join({ client: 'kit', project: 'app' })
  assert.ok(!(await takes(named, at('fix/src/a.ts'))))
  await first.release('src')
  assert.ok(await takes(named, 'src'))
  assert.deepEqual(new Set((await named.who()).map(({ project }) => project)), new Set(['', 'app']))
})

test('a file of a submodule has one holder, from inside and from outside', async (t) => {
  const { at, create, git, join } = await openMachine(t)
  create('shop')
  create('lib')
  git('shop', 'submodule', '--quiet', 'add', at('lib'), 'vendor/lib')
  const [outer, inner, alone] = [
    await join('shop'),
    await join('shop/vendor/lib'),
    await join('lib'),
  ]
  assert.ok(await takes(outer, 'vendor/lib/README.md'))
  assert.deepEqual(
    [await takes(inner, 'README.md'), await takes(alone, 'README.md')],
    [false, false],
  )
  await outer.release('**')
  assert.ok(await takes(outer, 'vendor/**'))
  assert.deepEqual(
    [await takes(inner, 'README.md'), await takes(alone, 'README.md')],
    [false, true],
  )
  await alone.release('README.md')
  await outer.release('vendor/**')
  assert.deepEqual([await takes(inner, 'README.md'), await takes(outer, 'README.md')], [true, true])
})

test('each folder gets its name and letters back, whichever starts first', async (t) => {
  const { at, create, git, join, restart } = await openMachine(t)
  create('a/app')
  create('b/app')
  git('a/app', 'worktree', 'add', '--quiet', at('trees/app'), '-b', 'fix')
  const folders = ['a/app', 'b/app', 'trees/app']
  const addresses: string[] = []
  for (const folder of folders) {
    await using assistant = await join(folder)
    addresses.push(assistant.address)
  }
  assert.deepEqual(addresses, ['kit-app@laptop', 'kit-app-2@laptop', 'kit-app-3@laptop'])
  await (await join('.')).send({ to: 'kit-app', text: 'For a.' })
  await restart()
  renameSync(at('b'), at('moved'))
  for (const [i, folder] of [...['a/app', 'moved/app', 'trees/app'].entries()].reverse()) {
    const assistant = await join(folder)
    assert.deepEqual(
      [assistant.address, (await assistant.inbox()).unread],
      [addresses[i], Number(i === 0)],
    )
  }
})

test('sessions in one folder keep their names over a restart of the agent', async (t) => {
  const { create, join, restart } = await openMachine(t)
  create('shop')
  const [first, second] = [{ session: process.pid }, { session: process.ppid }]
  await join('shop', first)
  await join('shop', second)
  await restart()
  const again = [await join('shop'), await join('shop', second), await join('shop', first)]
  assert.deepEqual(
    again.map(({ address }) => address),
    ['kit-shop-3@laptop', 'kit-shop-2@laptop', 'kit-shop@laptop'],
  )
})

test('an assistant that was known by the name of its folder keeps its name and leases', async (t) => {
  const { at, create, git, join, restart, agent } = await openMachine(t)
  create('shop')
  git('shop', 'worktree', 'add', '--quiet', at('fix'))
  const before = await agent().assistants.join({ client: 'kit', project: 'fix' })
  await takes(before, 'src')
  await restart()
  assert.equal((await join('fix')).id, before.id)
  assert.ok(!(await takes(await join('shop'), 'src/a.ts')))
})

test('the leases of a machine that knows a project only by its name count', async (t) => {
  const { at, create } = openRepositories(t)
  create('shop')
  const laptop = await openLaptop(t)
  const assistant = await laptop.agent.assistants.join({ client: 'kit', folder: at('shop') })
  const early = await openLiar(t, laptop)
  await early.accept({ seats: [{ project: 'shop' }], leases: [{ pattern: 'docs' }] })
  assert.ok(!(await takes(assistant, 'docs/a.md')))
  assert.ok(await takes(assistant, '{src,lib}/car?.ts'))
})
