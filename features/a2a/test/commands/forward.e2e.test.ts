// `myelin a2a forward` as a process of its own, between an agent that trusts it and an A2A server.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { type A2aWorker, serveA2a, textPart } from '@myelin/a2a'
import { silentLogger } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { companyProxy } from '@myelin/fixtures/http/company-proxy'
import { verifies } from '@myelin/testkit'

test('an A2A agent elsewhere is a peer that answers requests', { tags: ['slow'] }, async (t) => {
  verifies('R117')
  await using opened = new AsyncDisposableStack()
  const folder = mkdtempSync(join(tmpdir(), 'myelin-a2a-forward-'))
  opened.defer(() => rmSync(folder, { recursive: true }))
  const homeOf = (name: string) => [
    '--home',
    join(folder, name),
    '--config',
    join(folder, `${name}.toml`),
  ]
  const myelin = (name: string, ...words: string[]) => runMyelin([...words, ...homeOf(name)])
  const start = async (name: string, ...words: string[]) => {
    await myelin(name, 'init', '--name', name, '--listen', '/ip4/127.0.0.1/tcp/0')
    const agent = opened.use(startMyelin([...words, ...homeOf(name)]))
    await agent.line(/^address/)
    return agent
  }
  const bob = await start('bob', 'up')
  const card = { name: 'Weather', description: 'Knows the weather.', version: '1', skills: [] }
  const worker: A2aWorker = {
    receive: async (turn) => turn.reply([textPart(`${turn.text}: sunny`)]),
  }
  const agents = [{ path: '', card, worker }]
  const serving = opened.use(new AsyncDisposableStack())
  const remote = serving.use(
    await serveA2a({ port: 0, agents, clock, logger: silentLogger, callerOf: () => 'anyone' }),
  )
  const forward = await start('weather', 'a2a', 'forward', remote.url)
  await forward.line(/^requests go to Weather/)
  const token = (await myelin('bob', 'invite', '--role', 'member')).stdout.trim()
  const joined = await myelin('weather', 'join', token)
  assert.equal(joined.code, 0, joined.stderr)
  const { stdout } = await myelin('bob', 'request', 'weather', 'data', 'Paris')
  assert.equal(stdout, 'Paris: sunny')
  assert.ok(bob.lines.length > 0)
  const proxy = await companyProxy(t)
  const far = remote.url.replace('127.0.0.1', 'weather.test')
  await myelin('far', 'init', '--name', 'far')
  await myelin('far', 'a2a', 'forward', far, '--set', `proxy.url=${proxy.url}`)
  assert.match(proxy.asked.join(), /^CONNECT weather\.test/)
  await serving.disposeAsync()
  const { stderr } = await myelin('bob', 'request', 'weather', 'data', 'Rome')
  assert.match(stderr, /127\.0\.0\.1:\d+ cannot be reached/)
  assert.match((await myelin('weather', 'status')).stdout, /cannot be reached/)
})
