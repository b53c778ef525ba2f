// `myelin connect` as a user runs it, with an agent that stays on loopback.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { callAgent } from '@myelin/daemon/control/call'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'

function user(t: TestContext) {
  const home = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'myelin-user-')))
  const data = join(home, 'data/myelin')
  const environment = {
    HOME: home,
    XDG_DATA_HOME: join(home, 'data'),
    XDG_CACHE_HOME: join(home, 'data/cache'),
    MYELIN_LISTEN: '/ip4/127.0.0.1/tcp/0',
    MYELIN_UDP__MULTICAST_INTERFACE: '127.0.0.1',
  }
  const status = () => callAgent(join(data, 'agents/host'), 'status', {}).catch(() => undefined)
  t.after(async () => {
    const pid = (await status())?.pid
    if (pid !== undefined) process.kill(pid, 'SIGKILL')
    fs.rmSync(home, { recursive: true, force: true, maxRetries: 5 })
  })
  const run = (words: string, more = {}, cwd = home) =>
    runMyelin(words.split(' '), { environment: { ...environment, ...more }, cwd })
  return { home, data, status, run }
}

test('without a client, it starts no agent and writes nothing', async (t) => {
  const { data, run } = user(t)
  const { code, stderr } = await run('connect --yes', { PATH: '' })
  assert.equal(code, 0)
  assert.match(stderr, /no agent was started/)
  assert.ok(!fs.existsSync(data))
})

test('two runs at once lose nothing, and the last undo takes guards and agent along', async (t) => {
  const { home, data, status, run } = user(t)
  const shop = join(home, 'shop')
  spawnSync('git', ['init', '-q', shop], { env: { PATH: process.env.PATH, HOME: home } })
  const runs = await Promise.all([
    run('connect claude gemini --yes --local'),
    run('connect codex gemini --yes --local', { CODEX_HOME: join(home, 'moved/codex') }),
    run('lease guard', {}, shop),
  ])
  for (const { code, stderr } of runs) assert.equal(code, 0, stderr)

  fs.mkdirSync(join(home, '.cursor'))
  fs.writeFileSync(join(home, '.cursor/hooks.json'), '{ oops')
  const again = await run('connect gemini cursor --yes --json')
  const { clients, isChanged, listens } = JSON.parse(again.stdout)
  assert.deepEqual([again.code, isChanged, listens], [1, false, 'machine'])
  assert.equal(clients[0].refused[0].path, join(home, '.cursor/hooks.json'))
  fs.rmSync(join(home, '.cursor'), { recursive: true })

  assert.match((await run('connect claude --undo --yes')).stdout, /stay for Codex, Gemini CLI/)
  assert.ok(await status())
  const { code, stdout } = await run('connect --undo --yes')
  assert.equal(code, 0)
  assert.match(stdout, /To delete them: rm -r .*agents\/host/)
  assert.equal(await status(), undefined)
  assert.deepEqual(fs.readdirSync(home).sort(), ['data', 'shop'])
  assert.ok(!fs.existsSync(join(shop, '.git/hooks/pre-commit')))
  assert.ok(!fs.existsSync(join(data, 'run-myelin')))
})

test('doctor finds entries that cannot start, and its advice mends them', async (t) => {
  const { home, data, run } = user(t)
  const finding = async () => {
    const { findings } = JSON.parse((await run('doctor --json')).stdout)
    return findings.find(({ about }: { about: string }) => about === 'Gemini CLI')
  }
  await run('connect gemini --yes --local')
  const settings = join(home, '.gemini/settings.json')
  const text = fs.readFileSync(settings, 'utf8')
  fs.writeFileSync(settings, text.replaceAll(data, '/gone'))
  const { state, mend } = await finding()
  assert.deepEqual([state, mend], ['fault', 'myelin connect gemini'])
  await run('connect gemini --yes')
  assert.equal((await finding()).state, 'ok')
})

test('a guard of version 0.1 is removed from inside its repository', async (t) => {
  const { home, data, run } = user(t)
  spawnSync('git', ['init', '-q', home], { env: { PATH: process.env.PATH, HOME: home } })
  const hook = join(home, '.git/hooks/pre-commit')
  const line = 'exec /gone/node /gone/main.mjs lease check --staged'
  fs.mkdirSync(join(home, '.git/hooks'), { recursive: true })
  fs.writeFileSync(hook, `#!/bin/sh\n# Written by "myelin lease guard".\n${line}\n`)
  const { code, stdout } = await run('connect --undo --yes --json')
  assert.deepEqual([code, JSON.parse(stdout).guards], [0, [hook]])
  assert.ok(!fs.existsSync(hook) && !fs.existsSync(data))
})
