// The ticket keys of an agent behind a web site, through the command, with a daemon and without.

import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { openHtx, skip } from '@myelin/fixtures/htx/htx-scene'
import type { HtxKey } from '@myelin/node'
import { verifies } from '@myelin/testkit'

test('keys are issued, rotated and revoked, and stay so after the agent has stopped', {
  skip,
}, async (t) => {
  verifies('R210')
  const home = await mkdtemp(join(tmpdir(), 'myelin-htx-'))
  t.after(() => rm(home, { recursive: true, force: true }))
  const run = (...words: string[]) =>
    runMyelin(['htx', 'ticket', ...words, '--home', home], { cwd: home })
  const dial = (address: string) =>
    openHtx()
      .dial(address.trim())
      .then(
        (stream) => stream.destroy(),
        ({ code }) => code,
      )
  const settings = ['--listen', '/ip4/127.0.0.1/tcp/0/ws/htx', '--set', 'discovery.use=["static"]']
  await runMyelin(['init', '--name', 'site', '--home', home], { cwd: home })
  let own = ''
  {
    await using agent = startMyelin(['up', '--home', home, ...settings], {
      cwd: home,
    })
    await agent.line(/^address /)
    const { stdout: bob } = await run('--issue', 'bob', '--work', '8', '--lifetime', '1h')
    own = (await run('--rotate', '--grace', '0s')).stdout.trim()
    assert.deepEqual([await dial(bob), await dial(own)], [undefined, undefined])
    assert.equal((await run('--revoke', 'bob')).stdout, 'revoked bob\n')
    assert.equal(await dial(bob), 'TRANSPORT_REFUSED')
  }
  const { keys } = JSON.parse((await run('--json')).stdout) as { keys: HtxKey[] }
  assert.deepEqual(
    keys.map(({ code }) => code),
    [own.split('/').at(-1)],
  )
  const list = join(home, 'htx-keys.json')
  await writeFile(list, (await readFile(list)).subarray(0, 20))
  const [damaged, misused] = await Promise.all([run(), run('--grace', '1d')])
  assert.match(damaged.stderr, /htx-keys\.json in the home is damaged/)
  assert.match(misused.stderr, /--grace belongs to --rotate/)
})
