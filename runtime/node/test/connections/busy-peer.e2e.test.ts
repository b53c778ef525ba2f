// A peer whose handler blocks its process for longer than the pool and the heartbeat allow.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type TestContext, test } from 'node:test'
import { Worker } from 'node:worker_threads'
import { createAgent } from '@myelin/node'

const settings = { pool: { checkMs: 200 }, session: { heartbeatIntervalMs: 1000 } }

/** The handler blocks for as long as it is asked to, and answers only after the timers of its agent have run. */
const program = `
  const { parentPort, workerData } = require('node:worker_threads')
  import(workerData.entry).then(async ({ createAgent }) => {
    const agent = await createAgent({ ...workerData.settings, listen: ['/ip4/127.0.0.1/tcp/0'] })
    agent.handle('json', async ({ payload }) => {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, payload)
      await new Promise((later) => setTimeout(later, 50))
      return 'built'
    })
    parentPort.postMessage(await agent.invite())
  })`

async function scene(t: TestContext) {
  const workerData = { entry: import.meta.resolve('@myelin/node'), settings }
  const worker = new Worker(program, { eval: true, workerData })
  t.after(() => worker.terminate())
  const [token] = await once(worker, 'message')
  const caller = await createAgent(settings)
  t.after(() => caller.close({ drainMs: 0 }))
  const builder = await caller.join(token)
  return (blockMs: number, timeoutMs: number) =>
    caller.request(builder, 'json', blockMs, { timeoutMs })
}

test('a request to a busy peer gets its answer, and so does the next', async (t) => {
  const ask = await scene(t)
  assert.equal((await ask(8000, 300_000)).payload, 'built')
  assert.equal((await ask(0, 300_000)).payload, 'built')
})

test('a request without a time limit fails for the true reason', async (t) => {
  const ask = await scene(t)
  await assert.rejects(ask(60_000, Infinity), { code: 'SESSION_PEER_DEAD', message: /silent for/ })
})
