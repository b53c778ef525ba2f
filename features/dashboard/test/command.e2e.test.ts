import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { freePort } from '@myelin/testkit'

test('in a folder with an agent, the command opens its page and starts no other agent', async (t) => {
  const cwd = mkdtempSync(join(tmpdir(), 'myelin-dashboard-'))
  t.after(() => rmSync(cwd, { recursive: true }))
  const data = join(cwd, 'data')
  const port = await freePort()
  const place = {
    cwd,
    environment: { HOME: cwd, XDG_DATA_HOME: data, MYELIN_HTTP__PORT: `${port}` },
  }
  await runMyelin(['init', '--name', 'ann', '--listen', '/ip4/127.0.0.1/tcp/0'], place)
  const down = await runMyelin(['dashboard', '--no-open'], place)
  assert.notEqual(down.code, 0)
  assert.match(down.stderr, /myelin up/)

  await using daemon = startMyelin(['up'], place)
  await daemon.line(/^address/)
  const files = readdirSync(join(cwd, '.myelin'))
  for (const words of [[], ['--home', '.myelin']]) {
    const { stdout, stderr } = await runMyelin(['dashboard', '--no-open', ...words], place)
    assert.ok(stdout.startsWith(`http://127.0.0.1:${port}/#`), stderr)
  }
  assert.deepEqual(readdirSync(join(cwd, '.myelin')), files)
  assert.equal(existsSync(join(data, 'myelin/agents/host')), false)
})
