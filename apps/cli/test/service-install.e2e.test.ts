// `myelin service install` with stand-ins for the service managers. "npm run lab -- services" uses real ones.

import assert from 'node:assert/strict'
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { startMyelin } from '@myelin/fixtures/command/run-myelin'
import { eventually, skipWithoutTool } from '@myelin/testkit'

const systemctl = `#!/bin/sh
echo "$2" >>"$HOME/calls"
[ "$2" != is-active ] || [ -e "$HOME/active" ]`

/** The domain of the screen needs a login there, and a service that has left its domain takes a while to end. */
const launchctl = `#!/bin/sh
cd "$HOME"
case "$2" in gui/*) [ -e screen ] || exit 125;; esac
case "$1 $2" in
  "print "*/myelin-*) [ "$(cat loaded)" = "\${2%/*}" ];;
  bootout*) [ "$(cat loaded)" = "\${2%/*}" ] && mv loaded ending;;
  bootstrap*)
    [ ! -e loaded ] && ! rm ending || exit 5
    case "$2" in user/*) grep -q '>Background<' "$3";; *) ! grep -q '>Background<' "$3";; esac && echo "$2" >loaded;;
esac`

function machine(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'myelin-service-'))
  t.after(() => rmSync(root, { recursive: true, force: true }))
  mkdirSync(join(root, 'bin'))
  for (const [name, text] of Object.entries({ systemctl, launchctl }))
    writeFileSync(join(root, 'bin', name), text, { mode: 0o755 })
  const env = { HOME: root, PATH: `${root}/bin:/usr/bin:/bin` }
  /** `before` is shell code that ends in a word such as "exec". */
  const run = (line: string, before = 'exec') => {
    const words = ['-c', `${before} "$@"`, 'sh', commandProgram, ...commandWords]
    const { status, stdout, stderr } = spawnSync('sh', [...words, ...line.split(' ')], {
      cwd: root,
      env,
      encoding: 'utf8',
      timeout: 60_000,
    })
    assert.equal(status, 0, stderr)
    return { stdout, stderr }
  }
  run('init ann --listen /ip4/127.0.0.1/tcp/0')
  return { root, env, run, read: (name: string) => readFileSync(join(root, name), 'utf8').trim() }
}

test('a unit has the umask, priority and privileges of its command, and other limits are named', {
  skip: skipWithoutTool('setpriv'),
}, (t) => {
  const { run } = machine(t)
  const print = 'service install --manager systemd --print'
  const usual = run(`${print} --work q -- cat`, 'umask 002; exec').stdout
  assert.match(usual, /^OOMPolicy=continue\nUMask=0002\n/m)
  const banned = run(print, 'umask 027; exec nice -n 19 setpriv --no-new-privs')
  assert.match(banned.stdout, /^UMask=0027\nNice=19\nNoNewPrivileges=yes$/m)
  assert.doesNotMatch(banned.stderr, /surroundings/)
  assert.match(run(print, 'ulimit -t 999; exec').stderr, /surroundings .*: limit of cpu time$/m)
})

test('installing again restarts the service, and leaves an agent in a terminal alone', async (t) => {
  const { root, env, run, read } = machine(t)
  const install = (words = '') =>
    run(`service install --manager systemd --json${words}`, 'umask 022; exec')
  install(' --confined --env KEY=w7Kq2xVb')
  await using agent = startMyelin(['up'], { cwd: root, environment: env })
  await agent.line(/^address/)
  const beside = install()
  assert.equal(JSON.parse(beside.stdout).isStarted, false)
  assert.match(beside.stderr, /only the earlier installation had KEY\n.*add --confined/)
  assert.doesNotMatch(read('calls'), /restart/)
  writeFileSync(join(root, 'active'), '')
  const again = install()
  assert.equal(JSON.parse(again.stdout).isStarted, true)
  assert.doesNotMatch(again.stderr, /earlier/)
  // Only questions follow the restart.
  assert.match(read('calls'), /\nrestart(?:\n(?:is-active|show))*$/)
})

test('launchd takes a service without a login at the screen, and finds it again after one', (t) => {
  const { root, run, read } = machine(t)
  const uid = process.getuid?.()
  assert.match(run('service install --manager launchd').stdout, /with --system --sudo/)
  assert.equal(read('loaded'), `user/${uid}`)
  writeFileSync(join(root, 'screen'), '')
  run('service install --manager launchd')
  assert.equal(read('loaded'), `gui/${uid}`)
  run('service uninstall --manager launchd')
  assert.equal(existsSync(join(root, 'loaded')), false)
  const daemon = JSON.parse(run('service install --manager launchd --system --print --json').stdout)
  assert.match(daemon.file, /^\/Library\/LaunchDaemons\//)
  assert.ok(
    daemon.text.includes(
      `UserName</key>\n  <string>${`${spawnSync('id', ['-un']).stdout}`.trim()}<`,
    ),
  )
})

test('the program of a property list gets the secrets that the list does not hold', {
  skip: skipWithoutTool('python3'),
}, async (t) => {
  const { root, run } = machine(t)
  const line =
    'service install --manager launchd --json --env KEY --work q -- printenv KEY https_proxy'
  const { file } = JSON.parse(
    run(line, 'KEY=w7Kq2xVb https_proxy=a:w7Kq2xVb@127.0.0.1:9 exec env').stdout,
  )
  assert.doesNotMatch(readFileSync(file, 'utf8'), /w7Kq2xVb/)
  const reading =
    'import json,plistlib,sys; print(json.dumps(plistlib.loads(sys.stdin.buffer.read())))'
  const list = JSON.parse(
    `${execFileSync('python3', ['-c', reading], { input: readFileSync(file) })}`,
  )
  const [program, ...words] = list.ProgramArguments
  const variables = { HOME: root, ...list.EnvironmentVariables }
  const worker = spawn(program, words, { cwd: root, env: variables, stdio: 'ignore' })
  const exit = once(worker, 'exit')
  try {
    await eventually(() => existsSync(join(root, '.myelin/door.sock')))
    assert.equal(run('job submit q --wait').stdout.trim(), 'w7Kq2xVb\na:w7Kq2xVb@127.0.0.1:9')
  } finally {
    worker.kill()
    await exit
  }
})
