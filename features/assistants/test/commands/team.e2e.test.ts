// Two people connect their coding agents with one command each, without multicast.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { callAgent } from '@myelin/daemon/control/call'
import { McpProgram } from '@myelin/fixtures/assistants/mcp-program'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { eventually } from '@myelin/testkit'

const connect = ['connect', 'claude', '--yes', '--listen', '127.0.0.1:0']

async function person(t: TestContext) {
  const home = await mkdtemp(join(tmpdir(), 'myelin-team-'))
  const data = join(home, 'data')
  const environment = { HOME: home, XDG_DATA_HOME: data, MYELIN_DISCOVERY__USE: 'static,gossip' }
  const host = join(data, 'myelin/agents/host')
  t.after(async () => {
    const status = await callAgent(host, 'status', {}).catch(() => undefined)
    if (status !== undefined) process.kill(status.pid, 'SIGKILL')
    await rm(home, { recursive: true, force: true, maxRetries: 5 })
  })
  const cwd = join(home, 'shop')
  await mkdir(cwd)
  return {
    home,
    host,
    run: (words: readonly string[], input = '') => runMyelin(words, { cwd, environment, input }),
    start: (name: string) => McpProgram.start({ words: ['--name', name], cwd, environment }),
  }
}

test('a colleague joins with one invitation, stays over restarts, and can be removed', async (t) => {
  const [anna, ben] = [await person(t), await person(t)]
  const invited = await anna.run([...connect, '--invite', '--name', 'anna'])
  const fingerprint = /^You are anna, fingerprint (\S+)\.$/m.exec(invited.stdout)?.[1]
  const token = /^myelin-team-\S+$/m.exec(invited.stdout)?.[0] ?? ''
  assert.ok(fingerprint && token, invited.stderr)

  const damaged = await ben.run([...connect, '--join', '-'], token.slice(0, -1))
  assert.match(damaged.stderr, /the invitation is damaged/)
  assert.ok(!existsSync(join(ben.home, '.claude.json')) && !existsSync(ben.host))
  const joined = await ben.run([...connect, '--join', '-', '--name', 'ben'], invited.stdout)
  assert.ok(joined.stdout.includes(`colleague is anna, fingerprint ${fingerprint}.`), joined.stderr)

  await Promise.all([anna.run(['down']), ben.run(['down'])])
  await using reader = await ben.start('reader')
  await using author = await anna.start('author')
  await eventually(async () => (await author.tool('who')).includes('reader@'))
  await author.tool('send', { to: 'reader', text: 'Hello.' })
  const id = /[0-9a-f]{8}/.exec(await reader.tool('wait', { seconds: 30 }))?.[0]
  assert.match(await reader.tool('read', { ids: [id] }), /called anna\).*\n\| Hello\./)

  assert.match((await anna.run(['team', 'remove', 'ben'])).stdout, /^removed ben \(/)
  assert.doesNotMatch(await author.tool('who'), /reader@/)
  for (const { host } of [anna, ben])
    assert.doesNotMatch(
      await readFile(join(host, 'agent.log'), 'utf8'),
      /myelin-(?:team|join)-\w{40}/,
    )
})
