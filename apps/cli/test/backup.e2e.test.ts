// `myelin backup` and `restore` with the settings that a daemon was started with, and a passphrase.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { createAgent } from '@myelin/node'

const root = mkdtempSync(join(tmpdir(), 'myelin-backup-command-'))
after(() => rmSync(root, { recursive: true, force: true }))
const place = (name: string) => join(root, name)
const read = (name: string) => readFileSync(place(name), 'utf8')

test('a backup has the settings of the daemon, and a restore overwrites none', {
  tags: ['slow'],
}, async () => {
  for (const name of ['old', 'new']) mkdirSync(place(name), { mode: 0o700 })
  const passphrase = 'some words'
  await (await createAgent({ home: place('old/.myelin'), passphrase })).close()
  const settings =
    'listen = []\n[access]\npolicyFile = "policy.toml"\n[mesh]\nadmission = "accept"\n'
  writeFileSync(place('old/own.toml'), settings, { mode: 0o600 })
  writeFileSync(place('old/policy.toml'), '# saved\n', { mode: 0o600 })
  writeFileSync(place('new/policy.toml'), '# newer\n')
  const user = (name: string) => ({ HOME: place(`${name}-user`), MYELIN_PASSPHRASE: passphrase })
  const before = { cwd: place('old'), environment: user('old') }
  await using daemon = startMyelin(
    ['up', '--config', 'own.toml', '--set', 'discovery.use=static'],
    before,
  )
  await daemon.line(/agent-started/)
  const saving = ['backup', place('saved'), '--home', place('old/.myelin')]
  const plain = await runMyelin(saving.with(1, place('plain')), { cwd: root })
  assert.match(plain.stderr, /has a passphrase; set MYELIN_PASSPHRASE .* --unencrypted/)
  // The refusal has left no folder, which would be in the way.
  const asked = await runMyelin([...saving.with(1, place('plain')), '--unencrypted'], { cwd: root })
  assert.deepEqual([plain.code, asked.code], [1, 0], asked.stderr)
  const saved = await runMyelin(saving, { ...before, cwd: root })
  assert.equal(saved.code, 0, saved.stderr)

  const later = { cwd: place('new'), environment: user('new') }
  const restored = await runMyelin(['restore', place('saved'), '--json'], later)
  assert.equal(restored.code, 0, restored.stderr)
  const { putBack, todo } = JSON.parse(restored.stdout)
  assert.deepEqual([read('new/own.toml'), read('new/policy.toml')], [settings, '# newer\n'])
  const meshKey = putBack.find((path: string) => path.endsWith('mesh.key'))
  assert.equal(
    readFileSync(meshKey, 'utf8'),
    readFileSync(meshKey.replace('new-user', 'old-user'), 'utf8'),
  )
  const kept = /is in (.*policy\.toml);/.exec(todo.join('\n'))?.[1] ?? assert.fail(todo)
  assert.equal(readFileSync(kept, 'utf8'), '# saved\n')
  assert.match((await runMyelin(['restore', '--done'], later)).stdout, /done: Agents that were/)
})
