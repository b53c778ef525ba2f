// `myelin vault sync` with two agents, each a process of its own.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { type Member, startMembers } from '@myelin/fixtures/command/member'

test('vault sync names the members without the changes, and waits for copies', {
  tags: ['slow'],
}, async () => {
  await using open = new AsyncDisposableStack()
  const root = open.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-vault-'))).path
  const [alice, bob] = (await startMembers(root, ['alice', 'bob'], open)) as [Member, Member]
  await bob.ok('join', (await alice.json('invite')).token)
  await alice.ok('vault', 'create', 'project')
  await alice.ok('vault', 'share', 'project', 'bob')
  const sync = ['vault', 'sync', 'project']
  assert.match(await alice.ok(...sync), /with 0 of 1 other members\nnot reached: \S+/)
  const late = await alice.run(...sync, '--copies', 'all', '--timeout-ms', '300')
  assert.match(late.stderr, /sync of the vault "project"/)
  assert.match((await alice.run(...sync, '--copies', 'some')).stderr, /a number of members/)
  await bob.ok('vault', 'join', 'project')
  assert.match(await alice.ok(...sync, '--copies', '1'), /with 1 of 1 other members/)
})
