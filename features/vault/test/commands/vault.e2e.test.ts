// `myelin vault` with two agents, each a process of its own.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { type Member, startMembers } from '@myelin/fixtures/command/member'
import { verifies } from '@myelin/testkit'

const root = mkdtempSync(join(tmpdir(), 'myelin-vault-'))
after(() => rmSync(root, { recursive: true }))

const linesOf = (text: string) =>
  text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))

test('a vault is shared with exceptions, changed, exported and revoked', {
  tags: ['slow'],
}, async () => {
  verifies('R235', 'R236')
  await using open = new AsyncDisposableStack()
  const [alice, bob] = (await startMembers(root, ['alice', 'bob'], open)) as [Member, Member]
  await bob.ok('join', (await alice.json('invite')).token)
  await alice.ok('vault', 'create', 'project')
  await alice.ok('vault', 'set', 'project', 'task/1', '{"title":"write"}')
  for (const words of [
    ['set', 'project', 'n', '12345678901234567890', '--as', 'json'],
    ['set', 'project', 'n', '{"n":[1e999]}'],
    ['add', 'project', 'n', '9007199254740993'],
  ])
    assert.match((await alice.run('vault', ...words)).stderr, /cannot be kept exactly/)
  const unusable = await alice.run('vault', 'share', 'project', 'bob', '--may', 'write')
  assert.match(unusable.stderr, /needs "read" too/)
  const rights = ['--may', 'read', '--may', 'write', '--may', 'ask']
  await alice.ok(
    'vault',
    'share',
    'project',
    'bob',
    ...rights,
    '--except',
    'pay/',
    '--purpose',
    'work',
  )
  assert.match(await alice.ok('vault', 'list'), /bob +read, write, ask except pay\//)
  await bob.ok('vault', 'join', 'project')
  await bob.until(
    async () => (await bob.run('vault', 'get', 'project', 'task/1')).code === 0 || undefined,
  )
  await bob.ok('vault', 'add', 'project', 'done', '2')
  assert.match((await bob.run('vault', 'set', 'project', 'pay/bob', '1')).stderr, /may not change/)

  assert.deepEqual(
    linesOf(await bob.ok('vault', 'export', 'project')).map(({ key, payload }) => [key, payload]),
    [
      ['done', 2],
      ['task/1', { title: 'write' }],
    ],
  )
  const watch = async (...words: string[]) =>
    linesOf(await bob.ok('vault', 'watch', 'project', '--json', ...words))
  const [first] = await watch('--all', '--count', '1')
  const [added] = await watch('--after', first.cursor, '--count', '1')
  assert.deepEqual([first.key, added.key, added.payload, added.amount], ['task/1', 'done', 2, 2])
  const all = await watch('--after', '', '--prefix', 'done', '--count', '2')
  assert.deepEqual(
    all.map(({ kind, cursor }) => [kind, cursor]),
    [
      ['reset', ''],
      ['set', added.cursor],
    ],
  )
  await alice.ok('vault', 'revoke', 'project', 'bob')
  const [record, ...others] = linesOf(await alice.ok('vault', 'export', 'project', '--consents'))
  const states = record.events.map(({ state }: { state: string }) => state)
  assert.deepEqual([record.purpose, states, others], ['work', ['given', 'withdrawn'], []])
  assert.match(await alice.ok('vault', 'check', 'project'), /^intact: \d+ batches$/)
})
