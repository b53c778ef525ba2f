// Topics by the commands, between processes of their own.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'

const root = mkdtempSync(join(tmpdir(), 'myelin-topics-'))
after(() => rmSync(root, { recursive: true }))

test('what one agent publishes, another prints; without anybody who listens it fails', async () => {
  const [alice = '', bob = ''] = ['alice', 'bob'].map((name) => {
    mkdirSync(join(root, name))
    return join(root, name)
  })
  const run = async (cwd: string, ...words: string[]) => {
    const { code, stdout } = await runMyelin([...words, '--json'], { cwd })
    return { code, ...JSON.parse(stdout) }
  }
  await run(alice, 'init', '--name', 'alice')
  await run(bob, 'init', '--name', 'bob')
  const words = [
    'subscribe',
    'news/*',
    '--json',
    '--count',
    '2',
    '--listen',
    '/ip4/127.0.0.1/tcp/0',
  ]
  const listener = startMyelin(words, { cwd: alice })
  await using _listener = listener
  await listener.line(/"event":"ready"/)
  const { token } = await run(alice, 'invite', '--role', 'member')
  await run(bob, 'join', token, '--role', 'member')
  assert.equal((await run(bob, 'publish', 'olds', 'x')).code, 1)
  const { delivered } = await run(bob, 'publish', 'news/ai', 'hello')
  assert.equal(delivered, 1)
  const status = ['publish', 'news/me', '{"state":"ready"}', '--type', 'status-update']
  assert.equal((await run(bob, ...status)).code, 0)
  assert.equal(await listener.exit, 0)
  const heard = listener.lines
    .filter((line) => line.includes('"topic"'))
    .map((line) => JSON.parse(line))
  assert.deepEqual(
    heard.map(({ topic, type, payload }) => [topic, type, payload]),
    [
      ['news/ai', 'data', 'hello'],
      ['news/me', 'status-update', { state: 'ready' }],
    ],
  )
})

test('a publication of a retained topic is reported as stored', async () => {
  const cwd = join(root, 'shop')
  mkdirSync(cwd)
  await runMyelin(['init', '--name', 'shop'], { cwd })
  await runMyelin(['topic', 'retain', 'orders'], { cwd })
  const { code, stdout } = await runMyelin(['publish', 'orders', 'A-17'], { cwd })
  assert.deepEqual([code, stdout.split('\n')[0]], [0, 'stored under the cursor 1'])
})
