// The commands that wait for members, show conflicts and change owners, with agents in processes of their own.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { type Member, startMembers } from '@myelin/fixtures/command/member'

test('a vault is synced, shows its conflicts, and is handed over', {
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

  for (const member of [alice, bob]) await member.running?.[Symbol.asyncDispose]()
  await alice.ok('vault', 'set', 'project', 'plan', 'first')
  await bob.ok('vault', 'set', 'project', 'plan', 'second')
  for (const member of [alice, bob]) await member.up()
  await bob.ok('join', (await alice.json('invite')).token)
  await alice.ok(...sync, '--copies', 'all')
  assert.match(
    await bob.ok('vault', 'conflicts', 'project'),
    /plan +concurrent .* alice +set +"?first/,
  )
  assert.equal(await bob.ok('vault', 'conflicts', 'project', '--prefix', 'x'), 'no conflicts')

  assert.match(await alice.ok('vault', 'hand-over', 'project', 'bob'), /bob owns project/)
  assert.match((await alice.run('vault', 'recover', 'project', 'bob')).stderr, /only an owner/)
  const { agent } = await bob.json('vault', 'recover', 'project', 'alice')
  assert.match(await bob.ok('vault', 'revoke', 'project', agent), /may no longer use/)
})
