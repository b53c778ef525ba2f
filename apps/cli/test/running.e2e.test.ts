// The second day at the command line: status, logs, end, down, services, and which agent they mean.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { callAgent } from '@myelin/daemon/control/call'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { dialDoor } from '../../../packages/door/src/serving/door-relay.ts'

const listen = ['--listen', '/ip4/127.0.0.1/tcp/0']

function desk(t: TestContext, below = '') {
  const root = mkdtempSync(join(tmpdir(), 'myelin-running-'))
  t.after(() => rmSync(root, { recursive: true, force: true }))
  const cwd = join(root, below)
  mkdirSync(cwd, { recursive: true })
  const environment = { HOME: root, XDG_DATA_HOME: join(root, 'data'), PATH: join(root, 'bin') }
  const run = (...words: string[]) => runMyelin(words, { cwd, environment })
  return { root, cwd, environment, run }
}

test('the agent of the machine is found, shown and stopped, however deep its home lies', async (t) => {
  const { root, environment: usual } = desk(t)
  const environment = { ...usual, XDG_DATA_HOME: join(root, 'd'.repeat(120)) }
  const here = { cwd: root, environment }
  const run = (...words: string[]) => runMyelin(words, here)
  const home = join(environment.XDG_DATA_HOME, 'myelin', 'agents', 'host')
  const elsewhere = ['--home', home, '--config', join(root, 'other.toml')]
  assert.equal((await run('init', 'laptop', ...elsewhere)).code, 0)
  const log = ['--set', `log.file=${join(home, 'agent.log')}`]
  await using agent = startMyelin(['up', ...elsewhere, ...listen, ...log], here)
  await agent.line(/^address/)
  assert.equal((await callAgent(home, 'status', {})).name, 'laptop')
  const door = await dialDoor(home)
  door.attach({ data: () => {}, drain: () => {}, end: () => {}, closed: () => {} })
  door.destroy()

  const [shown, logs, unsure] = await Promise.all([
    run('status'),
    run('logs'),
    run('end', 'groups'),
  ])
  assert.match(shown.stdout, /^agent +laptop 12D3.*\nhome .*host\nversion +\d/)
  assert.match(shown.stdout, /No faults/)
  assert.match(shown.stderr, /^using the agent in .*agents\/host$/m)
  assert.match(logs.stdout, /agent-started/)
  assert.deepEqual([unsure.code, /add --yes/.test(unsure.stderr)], [2, true])

  assert.match((await run('down')).stdout, /^stopped laptop/)
  assert.equal(await agent.exit, 0)
  const [after, again] = await Promise.all([run('status', '--json'), run('down')])
  assert.deepEqual([after.code, JSON.parse(after.stdout).isRunning], [1, false])
  assert.deepEqual([again.code, /is not running/.test(again.stdout)], [0, true])
})

test('down signals no process that only the socket names', async (t) => {
  const { cwd, run } = desk(t)
  await run('init', 'old')
  // An agent of release 0.1 in a container: its process id means this test here.
  const server = createServer((socket) =>
    socket
      .on('error', () => {})
      .on('data', (line) => {
        const { id, method } = JSON.parse(String(line))
        const error = { code: 'NODE_CONTROL', message: 'unknown method', kind: 'usage' }
        const answer =
          method === 'status' ? { result: { name: 'old', pid: process.pid } } : { error }
        socket.write(`${JSON.stringify({ id, ...answer })}\n`)
      }),
  ).listen(join(cwd, '.myelin', 'control.sock'))
  t.after(() => server.close())
  const { code, stderr } = await run('down')
  assert.deepEqual(
    [code, /CLI_RUNNING: .* 0.1.0; stop it where it was started/.test(stderr)],
    [1, true],
  )
})

test('a service is installed and removed, and its file holds no passphrase', async (t) => {
  const { root, cwd, environment, run } = desk(t, 'a "50%" $folder & more')
  mkdirSync(environment.PATH)
  const calls = join(root, 'calls')
  for (const name of ['systemctl', 'launchctl']) {
    const script = `#!/bin/sh\necho "$*" >> ${calls}\n[ ! -e ${root}/refuse ]\n`
    writeFileSync(join(environment.PATH, name), script, { mode: 0o755 })
  }
  await run('init', 'worker')
  const systemd = ['--manager', 'systemd', '--json']
  const locked = { cwd, environment: { ...environment, MYELIN_PASSPHRASE: 'very-secret' } }
  const { file, name, isStarted } = JSON.parse(
    (await runMyelin(['service', 'install', ...systemd], locked)).stdout,
  )
  assert.equal(isStarted, false)
  assert.doesNotMatch(readFileSync(file, 'utf8'), /very-secret|npx/)
  const verified = spawnSync('systemd-analyze', ['verify', file], { encoding: 'utf8' })
  if (verified.error === undefined) assert.deepEqual([verified.status, verified.stderr], [0, ''])
  assert.equal((await run('service', 'uninstall', ...systemd)).code, 0)
  const unit = `${name}.service`
  assert.deepEqual(
    readFileSync(calls, 'utf8').trim().split('\n'),
    ['daemon-reload', `enable ${unit}`, `disable --now ${unit}`, 'daemon-reload'].map(
      (one) => `--user ${one}`,
    ),
  )
  assert.equal(existsSync(file), false)

  const plist = JSON.parse(
    (await run('service', 'install', '--manager', 'launchd', '--json')).stdout,
  ).file
  // Only questions follow the start.
  assert.match(readFileSync(calls, 'utf8'), /\nbootstrap gui\/\d+ .*plist\n(?:print .*\n)*$/)
  const script =
    'import plistlib,sys; print(plistlib.load(open(sys.argv[1],"rb"))["WorkingDirectory"])'
  const parsed = spawnSync('python3', ['-c', script, plist], { encoding: 'utf8' })
  if (parsed.error === undefined)
    assert.ok(parsed.stdout.endsWith('$folder & more\n'), parsed.stderr)

  writeFileSync(join(root, 'refuse'), '')
  const refused = await run('service', 'install', ...systemd)
  assert.deepEqual([refused.code, existsSync(file)], [1, false])
})

test('the service of a worker runs jobs, alone or after that of its agent', async (t) => {
  const { cwd, environment, run } = desk(t)
  mkdirSync(environment.PATH)
  writeFileSync(join(environment.PATH, 'systemctl'), '#!/bin/sh\n', { mode: 0o755 })
  writeFileSync(join(environment.PATH, 'answer'), '#!/bin/sh\necho "$1"\n', { mode: 0o755 })
  await run('init', 'worker')
  writeFileSync(join(cwd, 'myelin.toml'), `listen = ["${listen[1]}"]\n`)
  const service = (verb: string, ...words: string[]) =>
    run('service', verb, '--manager', 'systemd', '--json', ...words)
  const install = async () => {
    const { file } = JSON.parse(
      (await service('install', '--work', 'q', '--', 'answer', 'a b')).stdout,
    )
    const verified = spawnSync('systemd-analyze', ['verify', file], { encoding: 'utf8' })
    if (verified.error === undefined) assert.deepEqual([verified.status, verified.stderr], [0, ''])
    const unit = readFileSync(file, 'utf8')
    const words = /^ExecStart=.*?"(work".*)"$/m.exec(unit)?.[1]?.split('" "') ?? []
    return { file, unit, start: () => startMyelin(words, { cwd, environment }) }
  }
  const answer = async () => (await run('job', 'submit', 'q', '--wait')).stdout.trim()
  for (const wrong of [
    ['--', 'missing'],
    ['--concurrency', '0', 'answer'],
    ['--at', 'nats://w7Kq2xVb@127.0.0.1', 'answer'],
    ['--at', 'redis://u:w7Kq2xVb@127.0.0.1', 'answer'],
  ]) {
    const { code, stdout, stderr } = await service('install', '--work', 'q', ...wrong)
    assert.deepEqual([code === 0, /w7Kq2xVb/.test(stdout + stderr)], [false, false])
  }

  const alone = await install()
  assert.match(alone.unit, /^KillMode=mixed$/m)
  await using first = alone.start()
  await first.line(/^address/)
  assert.equal(await answer(), 'a b')
  await run('down')
  await first.exit

  const agent = JSON.parse((await service('install')).stdout)
  const after = await install()
  assert.ok(after.unit.includes(`\nAfter=${agent.name}.service\n`))
  await using _ = after.start()
  assert.equal((await run('status')).code, 1)
  await using daemon = startMyelin(['up'], { cwd, environment })
  await daemon.line(/^address/)
  assert.equal(await answer(), 'a b')
  await service('uninstall', '--work', 'q')
  assert.deepEqual([existsSync(agent.file), existsSync(after.file)], [true, false])
})
