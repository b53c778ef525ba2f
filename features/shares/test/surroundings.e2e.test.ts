// A server gets the surroundings of its owner's command, or the command says what is lost.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { getPriority } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import type { Machine } from '@myelin/fixtures/duties/machine'
import { puppetCommand } from '@myelin/fixtures/shares/line-client'
import { pair } from './machines.ts'

const onLinux = { tags: ['slow'], skip: process.platform !== 'linux' && 'needs Linux' }
const canUnshare = spawnSync('unshare', ['--net', 'true']).status === 0

/** Runs the command from a shell, after `before`, and returns its warnings. */
function within(before: string, at: Machine, words: readonly string[]): string {
  const shell = ['-c', `${before} "$@"`, 'sh', commandProgram, ...commandWords, ...words]
  const env = { PATH: process.env.PATH, HOME: at.folder }
  const { status, stderr } = spawnSync('sh', shell, { cwd: at.folder, env, encoding: 'utf8' })
  assert.equal(status, 0, stderr)
  return stderr
}
const share = ['mcp', 'share', 'it', '--to', 'bob', '--store', '--', ...puppetCommand]

test('a server and a folder get the umask and priority of the command', onLinux, async () => {
  await using scene = await pair()
  const { ann, bob } = scene
  assert.doesNotMatch(within('umask 057; exec nice -n 3', ann, share), /surroundings/)
  within('umask 027; exec', ann, 'file receive in --from bob --quota 1MB --store'.split(' '))
  await ann.kill()
  await ann.up()
  const client = scene.use()
  await client.initialize()
  const { pid } = await client.tool('seen')
  assert.match(fs.readFileSync(`/proc/${pid}/status`, 'utf8'), /^Umask:\s+0057$/m)
  assert.equal(getPriority(pid), Math.min(19, getPriority() + 3))

  fs.mkdirSync(join(bob.folder, 'sent'))
  fs.writeFileSync(join(bob.folder, 'sent/note'), 'text')
  for (const path of ['sent', 'sent/note']) fs.chmodSync(join(bob.folder, path), 0o777)
  const { folder } = JSON.parse(await bob.ok('file', 'send', 'ann', 'sent', '--json'))
  for (const path of ['sent', 'sent/note'])
    assert.equal(fs.statSync(join(ann.folder, 'in', folder, path)).mode & 0o777, 0o750)
})

test(
  'the command names the limits and variables that its server does not get',
  onLinux,
  async () => {
    await using scene = await pair()
    const warned = within(
      'ulimit -t 900; ulimit -n 900; HTTPS_PROXY=http://127.0.0.1:1 exec',
      scene.ann,
      share,
    )
    assert.match(warned, /this command: limit of open files, limit of cpu time;/)
    assert.match(warned, /does not get HTTPS_PROXY/)
  },
)

test('the command says that its network is lost, also while no agent runs', {
  ...onLinux,
  skip: !canUnshare && 'needs unshare',
}, async () => {
  await using scene = await pair()
  const { ann } = scene
  const port = 'port share it 1 --store'.split(' ')
  for (const words of [share, port])
    assert.match(within('exec unshare --net', ann, words), /this command: network namespace/)
  assert.doesNotMatch(within('exec', ann, port), /surroundings/)
  await ann.kill()
  assert.match(within('exec unshare --net', ann, share), /this command: network namespace/)
  assert.doesNotMatch(within('exec', ann, share), /surroundings/)
})
