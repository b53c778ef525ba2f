// What a process does with an exception that nothing has caught.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { commands } from '../src/commands.ts'
import { serviceNames } from '../src/services.ts'
import { runMyelin, startMyelin } from './run-myelin.ts'

const fault = "process.on('SIGUSR2', () => Promise.reject(new Error('on purpose')))"
const environment = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(fault)}` }

async function place(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'service-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  const words = ['--home', join(folder, 'home'), '--config', join(folder, 'myelin.toml')]
  await runMyelin(['init', '--name', 'one', '--listen', '/ip4/127.0.0.1/tcp/0', ...words])
  return words
}

test('each service is a command', () => {
  const names = new Set(commands.map(({ name }) => name))
  assert.deepEqual(
    [...serviceNames].filter((name) => !names.has(name)),
    [],
  )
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
