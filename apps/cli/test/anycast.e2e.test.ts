// `myelin services` and `myelin anycast`, at a running agent with two workers in its mesh.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { utf8Encode } from '@myelin/base'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { createAgent, registerBytes, type Services } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const loopback = '/ip4/127.0.0.1/tcp/0'

test('the commands list a pool and call it', async () => {
  await using opened = new AsyncDisposableStack()
  const here = { cwd: mkdtempSync(join(tmpdir(), 'myelin-')) }
  opened.defer(() => rmSync(here.cwd, { recursive: true }))
  const run = (...words: string[]) => runMyelin(words, here)
  await run('init', '--name', 'caller', '--listen', loopback)
  await opened.use(startMyelin(['up', '--set', 'mesh.isOn=true'], here)).line(/^address/)
  for (const name of ['w1', 'w2']) {
    const worker = opened.use(await createAgent({ name, listen: [loopback], mesh: { isOn: true } }))
    registerBytes(worker, 'greet')
    worker.mesh?.serve('workers', 'greet', () => utf8Encode(name))
    await run('join', await worker.invite({ roles: ['member'] }), '--role', 'member')
  }
  const listed = async () =>
    JSON.parse((await run('services', '--topic', 'workers', '--json')).stdout) as Services
  await eventually(async () => (await listed()).agents.length === 2)
  assert.match(
    (await run('services')).stdout,
    /^topic +workers +2 +w1, w2\n(?:.*\n)*type +greet +2 +w1, w2$/m,
  )

  const call = (...words: string[]) =>
    run('anycast', 'workers', 'greet', 'hi', '--custom', ...words)
  const answers = await Promise.all([call('--balance', 'in-turn'), call('--balance', 'in-turn')])
  assert.deepEqual(answers.map(({ stdout }) => stdout.trim()).sort(), ['w1', 'w2'])
  assert.match((await call('--key', 'a', '--balance', 'in-turn')).stderr, /FABRIC_OPTION/)
  const unserved = await run('anycast', 'nobody', 'echo', 'hi')
  assert.deepEqual([unserved.code, /FABRIC_NO_SUBSCRIBER/.test(unserved.stderr)], [1, true])
})
