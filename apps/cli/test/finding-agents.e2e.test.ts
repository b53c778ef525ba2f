// Which agent a command means: a stopped one of the mesh, a restored one, the one of a folder.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { systemRandom as random } from '@myelin/base/system'
import { DoorClient } from '@myelin/fixtures/agents/door-client'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { openHome } from '@myelin/node'

const slow = { tags: ['slow'] }

function desk(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'myelin-finding-'))
  t.after(() => rmSync(root, { recursive: true, force: true }))
  const environment = { HOME: root, XDG_DATA_HOME: join(root, 'data') }
  const runIn = (cwd: string, ...words: string[]) => runMyelin(words, { cwd, environment })
  return { root, environment, runIn, run: (...words: string[]) => runIn(root, ...words) }
}

test(
  'a stopped agent of the mesh is found, and its restore says how to start it',
  slow,
  async (t) => {
    const { root, run } = desk(t)
    const home = join(root, 'data', 'myelin', 'agents', '1')
    await (await openHome({ path: home, random })).close()
    writeFileSync(join(home, 'agent-name'), 'bob\n')
    for (const words of [['backup', 'saved'], ['end', 'vault', '--yes'], ['inbox']]) {
      const { code, stderr } = await run(...words)
      assert.deepEqual([code, /using the agent bob/.test(stderr)], [0, true], stderr)
    }
    assert.match((await run('status')).stdout, /myelin up --mesh --home \S+agents\/1$/m)
    assert.match((await run('logs')).stderr, /only while it runs/)
    const { stdout } = await run('restore', 'saved')
    assert.match(stdout, /myelin up --mesh --home \S+\.myelin --name bob$/m)
    assert.match(stdout, /Mail that arrived after the backup is gone/)
  },
)

test('the restore of the agent of coding agents says where they look for it', slow, async (t) => {
  const { root, run } = desk(t)
  const home = join(root, 'data', 'myelin', 'agents', 'host')
  await (await openHome({ path: home, random })).close()
  writeFileSync(join(home, 'network.json'), '{}')
  await run('backup', 'saved', '--home', home)
  assert.match((await run('restore', 'saved')).stdout, /Coding agents will not use it.*agents.host/)
  const refused = await run('restore', 'saved', '--to', home)
  assert.match(refused.stderr, /NODE_BACKUP: .* exists already.*close the sessions/)
  rmSync(home, { recursive: true })
  const { stdout } = await run('restore', 'saved', '--to', home)
  assert.match(stdout, /^For your coding agents, run: myelin connect$/m)
})

test('a program gets the agent of `init` by its folder or its home', slow, async (t) => {
  const { root, environment, run, runIn } = desk(t)
  const folder = join(root, 'alice')
  mkdirSync(folder)
  const { agent } = JSON.parse((await runIn(folder, 'init', 'alice', '--json')).stdout)
  const file = join(folder, 'myelin.toml')
  writeFileSync(file, readFileSync(file, 'utf8').replace('# file =', 'file ='))
  for (const home of ['./alice', './alice/.myelin']) {
    const words = [...commandWords, 'door', '--home', home, '--set', 'log.level=debug']
    const door = spawn(commandProgram, words, { cwd: root, env: environment })
    const exited = once(door, 'exit')
    const greeting = await new DoorClient(door.stdout, door.stdin).next()
    door.stdin.end()
    await exited
    assert.equal(greeting?.peer, agent)
    // Only the settings name this file.
    rmSync(join(folder, 'myelin.log'))
  }
  assert.match((await run('status', '--home', 'alice')).stderr, /--home alice\/\.myelin/)
  await assert.rejects(openHome({ path: folder, random }), /its home is .*\.myelin/)
})

test('a home that is too deep for SQLite is refused', slow, async (t) => {
  const { root, runIn } = desk(t)
  const deep = join(root, ...Array.from({ length: 6 }, () => 'd'.repeat(100)))
  mkdirSync(deep, { recursive: true })
  const { code, stderr } = await runIn(deep, 'init', 'deep')
  assert.match(stderr, /NODE_HOME.*SQLite/)
  assert.deepEqual([code === 0, existsSync(join(deep, '.myelin'))], [false, false])
  await runIn(root, 'init', 'moved')
  await runIn(root, 'backup', 'saved')
  assert.match((await runIn(deep, 'restore', join(root, 'saved'))).stderr, /SQLite/)
  await runIn(root, 'restore', 'saved', '--to', 'again')
  renameSync(join(root, 'again'), join(deep, '.myelin'))
  assert.match((await runIn(deep, 'inbox')).stderr, /NODE_HOME.*SQLite/)
})
