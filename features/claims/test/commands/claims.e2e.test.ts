// `myelin claim` with three agents, each a process of its own, that want the same things at once.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { type Member, startMembers } from '@myelin/fixtures/command/member'
import { verifies } from '@myelin/testkit'

const root = mkdtempSync(join(tmpdir(), 'myelin-claims-'))
after(() => rmSync(root, { recursive: true }))

const names = ['alice', 'bob', 'carol']

test('exactly one agent gets a name, and a budget is spent once, also after a crash', {
  tags: ['slow'],
}, async () => {
  verifies('R285')
  await using open = new AsyncDisposableStack()
  const all = await startMembers(root, names, open)
  const [alice, bob, carol] = all as [Member, Member, Member]
  for (const [i, member] of all.entries())
    for (const other of all.slice(0, i)) await member.ok('join', (await other.json('invite')).token)
  await Promise.all(
    all.map((member, i) =>
      member.ok('claim', 'start', '--post-quantum', ...names.filter((name) => name !== names[i])),
    ),
  )

  const taken = await Promise.all(all.map((member) => member.run('claim', 'take', 'nightly-build')))
  assert.deepEqual(taken.map(({ code }) => code).sort(), [0, 1, 1])
  const owner = names[taken.findIndex(({ code }) => code === 0)]
  for (const [i, { stdout }] of taken.entries())
    assert.equal(stdout.trim(), names[i] === owner ? 'nightly-build is yours' : `${owner} has it`)

  await alice.ok('claim', 'budget', 'gpu-minutes', '100')
  const spending = await Promise.all(
    all.map((member) => member.run('claim', 'spend', 'gpu-minutes', '45')),
  )
  assert.deepEqual(spending.map(({ code }) => code).sort(), [0, 0, 1])

  // One of three may be away. It learns what it has missed.
  carol.running?.kill('SIGKILL')
  await carol.running?.exit
  assert.match(await bob.ok('claim', 'take', 'reviewer'), /is yours/)
  await carol.up()
  const holdings = await carol.until(async () => {
    const found = await carol.json('claim', 'list')
    return found.holdings.length === 3 ? found.holdings : undefined
  })
  const summary = holdings.map((one: Record<string, unknown>) => [
    one.name,
    one.ownerName,
    one.spent,
  ])
  assert.deepEqual(
    summary.sort(),
    [
      ['gpu-minutes', 'alice', 90],
      ['nightly-build', owner, undefined],
      ['reviewer', 'bob', undefined],
    ].sort(),
  )
  const late = await carol.run('claim', 'take', 'reviewer')
  assert.deepEqual([late.code, late.stdout], [1, 'bob has it\n'])

  const proof = join(root, 'proof.json')
  writeFileSync(proof, await bob.ok('claim', 'prove', 'reviewer'))
  assert.match(
    await bob.ok('claim', 'verify', proof),
    /^proved: 12D3KooW\w+ has reviewer\n[23] of 3/,
  )
})
