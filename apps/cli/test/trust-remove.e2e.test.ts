// `myelin trust remove` and the places in which the removed agent still takes part.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { type Member, startMembers } from '@myelin/fixtures/command/member'

const root = mkdtempSync(join(tmpdir(), 'myelin-remove-'))
after(() => rmSync(root, { recursive: true }))

test('trust remove lists where the agent still is, with commands that work', {
  tags: ['slow'],
}, async () => {
  await using open = new AsyncDisposableStack()
  const all = await startMembers(root, ['ann', 'bob', 'cem'], open)
  const [ann, bob, cem] = all as [Member, Member, Member]
  for (const other of [bob, cem]) await other.ok('join', (await ann.json('invite')).token)
  await cem.ok('join', (await bob.json('invite')).token)
  await ann.ok('cluster', 'start', 'bob', 'cem')
  await bob.ok('cluster', 'start', 'ann', 'cem')
  await ann.ok('claim', 'start', 'bob', 'cem')
  await ann.ok('group', 'create', 'team')
  await ann.ok('group', 'invite', 'team', 'cem')
  await cem.until(() => cem.ok('group', 'accept', 'team'))
  for (const name of ['joined', 'offered', 'declined']) {
    await cem.ok('vault', 'create', name)
    await cem.ok('vault', 'share', name, 'ann')
  }
  await ann.ok('vault', 'join', 'joined', '--from', 'cem')
  await ann.until(() => ann.ok('vault', 'decline', 'declined'))
  assert.match(await ann.ok('vault', 'list'), /cem shares offered; .* join [0-9a-f]{32}/)

  await ann.running?.[Symbol.asyncDispose]()
  await ann.ok('vault', 'create', 'own')
  for (const name of ['bob', 'cem']) await ann.ok('vault', 'share', 'own', name)
  const { agent, remaining, unchecked } = await ann.json(
    'trust',
    'remove',
    'cem',
    '--keep-memberships',
  )
  const parts = remaining as { kind: string; name?: string; command?: string }[]
  assert.deepEqual(
    [parts.map(({ kind, name = '' }) => `${kind} ${name}`.trim()).sort(), unchecked],
    [['cluster', 'group team', 'register', 'vault joined', 'vault own'], []],
  )

  await ann.up()
  await bob.ok('vault', 'join', 'own', '--from', 'ann')
  assert.deepEqual((await ann.json('vault', 'list')).offers, [])
  const told = await ann.ok('trust', 'remove', agent, '--keep-memberships')
  for (const command of parts.flatMap((part) => part.command ?? [])) {
    assert.ok(told.includes(command), command)
    await ann.until(() => ann.ok(...command.split(' ').slice(1)))
  }
  assert.deepEqual((await ann.json('trust', 'remove', agent)).remaining, [
    { kind: 'register', note: 'it takes a successor', command: 'myelin help claim end' },
  ])
})
