// What a process does with an exception that nothing has caught.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { commands } from '../src/commands.ts'

const fault = "process.on('SIGUSR2', () => Promise.reject(new Error('on purpose')))"
const environment = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(fault)}` }

async function place(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'service-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  const words = ['--home', join(folder, 'home'), '--config', join(folder, 'myelin.toml')]
  await runMyelin(['init', '--name', 'one', '--listen', '/ip4/127.0.0.1/tcp/0', ...words])
  return words
}

test('the commands that serve others are marked as services', async () => {
  const loaded = await Promise.all(commands.map(({ load }) => load()))
  assert.deepEqual(loaded.flatMap(({ name, isService }) => (isService ? [name] : [])).sort(), [
    'a2a forward',
    'a2a serve',
    'audit witness',
    'bridge http',
    'bridge mqtt',
    'bridge nats',
    'ca serve',
    'door',
    'file receive',
    'mcp',
    'mcp share',
    'model serve',
    'port share',
    'port use',
    'stage serve',
    'up',
    'work',
  ])
})

test('a running agent counts an exception that nothing has caught, and goes on', async (t) => {
  const words = await place(t)
  await using agent = startMyelin(['up', ...words], { environment })
  await agent.line(/^address/)
  agent.kill('SIGUSR2')
  await agent.line(/^error: on purpose \(fault 1; the service goes on\)/)
  const { stdout } = await runMyelin(['metrics', ...words])
  assert.match(stdout, /fault-contained +1/)
})

test('such an exception ends a command that is no service', async (t) => {
  await using listener = startMyelin(['listen', ...(await place(t))], { environment })
  await listener.line(/./)
  listener.kill('SIGUSR2')
  await listener.line(/^error: on purpose$/)
  assert.equal(await listener.exit, 1)
})
