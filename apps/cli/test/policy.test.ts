// The policy commands, with the file that docs/guides/access/permissions.md shows.

import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { after, test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { runCli } from '../src/cli.ts'

const folder = mkdtempSync(join(tmpdir(), 'myelin-policy-'))
after(() => rmSync(folder, { recursive: true }))
const page = readFileSync(
  resolve(import.meta.dirname, '../../../docs/guides/access/permissions.md'),
  'utf8',
)
const file = join(folder, 'policy.toml')
writeFileSync(file, /```toml\n([\s\S]*?)```/.exec(page)?.[1] ?? '')

async function run(...words: readonly string[]) {
  const written = { stdout: '', stderr: '' }
  const streamOf = (name: 'stdout' | 'stderr') => ({
    write: (content: string | Uint8Array) => {
      written[name] += String(content)
    },
  })
  const code = await runCli(words, {
    stdout: streamOf('stdout'),
    stderr: streamOf('stderr'),
    environment: {},
    signal: () => new AbortController().signal,
  })
  return { code, ...written }
}

test('the policy of the documentation is right, and explains itself as the page says', {
  tags: ['slow'],
}, async () => {
  verifies('R071', 'R072')
  const checked = await run('policy', 'check', file)
  assert.deepEqual(
    [checked.code, checked.stdout],
    [0, `${file} is correct; its roles are worker, owner\n`],
  )
  const [, question = '', answer = ''] =
    /\$ myelin (policy check .*)\n([\s\S]*?)```/.exec(page) ?? []
  const explained = await run(...question.replace('policy.toml', file).split(' '))
  assert.deepEqual([explained.code, explained.stdout], [1, answer])
})

test('a question about a policy has its answer in the exit code and as JSON', async () => {
  const ask = ['policy', 'check', file, '--as', 'worker', '--send', 'neural-update', '--about']
  assert.equal((await run(...ask, 'model/digits-2')).code, 0)
  const refused = await run(...ask, 'model/cats', '--json')
  assert.equal(refused.code, 1)
  const { verdict, resource } = JSON.parse(refused.stdout) as Record<string, unknown>
  assert.deepEqual([verdict, resource], ['forbidden', 'model/cats'])
})

test('a broken policy is told whole, and a question without sense is a fault of the command line', async () => {
  const broken = join(folder, 'broken.json')
  writeFileSync(
    broken,
    '{"roles": {"a": {"sends": ["X"]}}, "networks": {"deny": ["192.0.2.1/24"]}}',
  )
  const { code, stderr } = await run('policy', 'check', broken)
  assert.equal(code, 1)
  assert.match(
    stderr,
    /the policy has 2 errors\n {2}roles\.a\.sends: item 1, "X", is not allowed; expected/,
  )
  assert.match(stderr, /networks\.deny: item 1, "192\.0\.2\.1\/24"/)
  for (const words of [
    ['--as', 'a'],
    ['--send', 'echo'],
    ['--as', 'a', '--send', 'x', '--receive', 'y'],
  ])
    assert.equal((await run('policy', 'check', file, ...words)).code, 2)
})

test('an agent without a daemon tells whom it restrains, and lifts nothing that is not there', async () => {
  const home = join(folder, 'home')
  await run('init', '--home', home, '--config', join(folder, 'm.toml'))
  const listed = await run('policy', 'restraints', '--home', home)
  assert.deepEqual(
    [listed.code, listed.stdout],
    [0, 'no peer is limited, quarantined or blocked\n'],
  )
  const lifted = await run('policy', 'lift', 'bob', '--home', home)
  assert.equal(lifted.code, 1)
  assert.match(lifted.stderr, /"bob" is not limited, quarantined or blocked/)
})
