// `myelin request` with a handler that streams its answer, with and without a running agent.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const loopback = '/ip4/127.0.0.1/tcp/0'
/** More than fit a page of a flow, or the buffer of the output. */
const many = Array.from({ length: 3000 }, (_, index) => ({ index, text: 'token '.repeat(10) }))

test('a streamed answer is printed as it comes, and Ctrl-C reaches its handler', async () => {
  await using opened = new AsyncDisposableStack()
  const here = { cwd: mkdtempSync(join(tmpdir(), 'myelin-')) }
  opened.defer(() => rmSync(here.cwd, { recursive: true }))
  const worker = opened.use(await createAgent({ name: 'worker', listen: [loopback] }))
  const reasons: string[] = []
  worker.handle('json', async function* ({ payload, signal }) {
    yield 1
    yield 2
    if (payload === 'fail') throw new Error('broken')
    if (payload === 'many') yield* many
    if (payload !== 'wait') return
    await once(signal, 'abort')
    reasons.push(signal.reason.code)
  })
  await runMyelin(['init', '--name', 'caller', '--listen', loopback], here)
  await runMyelin(['join', await worker.invite({ roles: ['member'] }), '--role', 'member'], here)
  const asking = (what: string) => ['request', worker.id, 'json', `"${what}"`]
  const interrupt = async () => {
    await using command = startMyelin(asking('wait'), here)
    await command.line(/^2$/)
    command.kill('SIGINT')
    await command.exit
  }

  const whole = await runMyelin(asking('end'), here)
  assert.deepEqual([whole.code, whole.stdout], [0, '1\n2\n'])
  await interrupt()
  await opened.use(startMyelin(['up'], here)).line(/^address/)
  const broken = await runMyelin(asking('fail'), here)
  assert.deepEqual([broken.code, broken.stdout], [1, '1\n2\n'])
  const { stdout } = await runMyelin(asking('many'), here)
  assert.ok(stdout === [1, 2, ...many].map((value) => `${JSON.stringify(value)}\n`).join(''))
  await interrupt()
  await eventually(() => reasons.length === 2)
  assert.deepEqual(reasons, ['SESSION_REQUEST_CANCELLED', 'SESSION_REQUEST_CANCELLED'])
})
