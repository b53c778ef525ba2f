import assert from 'node:assert/strict'
import { chmodSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { type TestContext, test } from 'node:test'
import { joinRemotely } from '@myelin/assistants/client'
import { connectControl } from '@myelin/daemon/control'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { guardScript } from '../../src/feature/guard/hook-text.ts'
import { openRepositories, takes } from '../project/repositories.ts'

const reserved = /src\/api is reserved by author@laptop for \d+ min/

/** A guarded repository in which an assistant holds `src/api`. */
async function openShop(t: TestContext) {
  const repositories = openRepositories(t)
  const { at, create, root } = repositories
  create('shop', ['src/api/user.ts', 'src/web/page.ts'])
  const home = at('home')
  const environment = { HOME: root, MYELIN_HOME: home }
  const myelin = (...words: string[]) => runMyelin(words, { cwd: at('shop'), environment })
  const listen = ['--listen', '/ip4/127.0.0.1/tcp/0']
  const made = await runMyelin(['init', '--home', home, '--name', 'laptop', ...listen], {
    cwd: root,
  })
  assert.equal(made.code, 0, made.stderr)
  await using opened = new AsyncDisposableStack()
  await opened.use(startMyelin(['up', '--home', home], { cwd: root })).line(/agent-started/)
  const guarded = await myelin('lease', 'guard')
  assert.equal(guarded.code, 0, guarded.stderr)
  const newcomer = { name: 'author', client: 'test', folder: at('shop') }
  const author = opened.use(await joinRemotely(await connectControl(home), newcomer))
  assert.ok(await takes(author, 'src/api'))
  const running = opened.move()
  return { ...repositories, author, myelin, [Symbol.asyncDispose]: () => running.disposeAsync() }
}

test('a commit respects the files that an assistant has reserved', async (t) => {
  await using shop = await openShop(t)
  const { at, author, git, put } = shop
  git('shop', 'worktree', 'add', '--quiet', at('fix'))
  put('fix/src/api/user.ts')
  assert.throws(() => git('fix/src/web', 'commit', '--all', '--message', 'change'), reserved)
  await author.release('src/api')
  git('fix', 'commit', '--all', '--message', 'change')
})

test('the guard sees every way in which a commit touches a file', { tags: ['slow'] }, async (t) => {
  await using shop = await openShop(t)
  const { at, author, commit, create, git, myelin, put } = shop
  const file = 'src/api/user.ts'
  const run = (...words: string[]) => git('shop', ...words)
  run('config', 'diff.relative', 'true')
  run('config', 'diff.ignoreSubmodules', 'all')
  run('switch', '--quiet', '--create', 'side')
  put(`shop/${file}`, 'changed')
  commit('shop')
  run('format-patch', '-1', `--output=${at('patch')}`)
  run('switch', '--quiet', 'main')
  create('lib')
  const all = ['commit', '--all', '--message', 'change']
  const change = () => put(`shop/${file}`, 'other')
  const ways: Record<string, readonly [() => unknown, ...string[]]> = {
    'rename away': [() => run('mv', file, 'moved.ts'), ...all],
    'rename into': [() => run('mv', 'src/web/page.ts', 'src/api'), ...all],
    delete: [() => rmSync(at(`shop/${file}`)), ...all],
    mode: [() => chmodSync(at(`shop/${file}`), 0o755), ...all],
    type: [() => [rmSync(at(`shop/${file}`)), symlinkSync('x', at(`shop/${file}`))], ...all],
    'odd name': [() => [put('shop/SRC/api/"\u00e4"\n*'), run('add', '.')], ...all],
    path: [change, 'commit', '--message', 'change', file],
    amend: [change, ...all, '--amend'],
    merge: [() => {}, 'merge', '--no-ff', '--no-edit', 'side'],
    'cherry-pick': [() => {}, 'cherry-pick', 'side'],
    patch: [() => {}, 'am', at('patch')],
    submodule: [() => run('submodule', '--quiet', 'add', at('lib'), 'src/api/lib'), ...all],
  }
  for (const [way, [prepare, ...words]] of Object.entries(ways)) {
    prepare()
    assert.throws(() => run(...words), reserved, way)
    if (way === 'patch') run('am', '--abort')
    run('reset', '--quiet', '--hard')
  }
  await takes(author, '**/*.md')
  put('shop/src/web/page.ts', 'free')
  run(...all)
  change()
  run('commit', '--all', '--no-verify', '--message', 'revert by cherry-pick ')
  assert.throws(() => run('revert', '--no-edit', 'HEAD'), reserved)
  assert.equal((await myelin('lease', 'check', at(`shop/${file}`))).code, 1)
  assert.match((await myelin('lease', 'check', '../elsewhere')).stderr, /outside of the project/)
})

test('a guard that cannot start warns, and the hook that was there still runs', async (t) => {
  const { at, create, git, put, root, tryGit } = openRepositories(t)
  const hook = '#!/bin/sh -e\necho own hook\n'
  create('shop')
  put('shop/.githooks/pre-commit', hook)
  chmodSync(at('shop/.githooks/pre-commit'), 0o755)
  git('shop', 'config', 'core.hooksPath', '.githooks')
  const options = { cwd: at('shop'), environment: { HOME: root } }
  assert.match((await runMyelin(['lease', 'guard'], options)).stdout, /among the files/)
  git('shop', 'add', '--all')
  assert.ok(!git('shop', 'diff', '--cached').includes(process.execPath))
  for (const program of [at('gone/node'), process.execPath]) {
    const script = guardScript({ program, words: [at('gone/main.js')], environment: {} })
    writeFileSync(at('shop/.git/myelin-guard'), script)
    const { status, stderr } = tryGit('shop', 'commit', '--allow-empty', '--message', 'change')
    assert.equal(status, 0)
    assert.match(stderr, /leases are not checked.*own hook/s)
  }
  await runMyelin(['lease', 'guard', '--remove'], options)
  assert.equal(readFileSync(at('shop/.githooks/pre-commit'), 'utf8'), hook)
})
