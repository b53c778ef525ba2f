// The built module talks to an agent of Node.js, without a browser. It runs in a thread that has the
// WebSocket and WebCrypto of Node.js, but not the globals that a page lacks.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { Worker } from 'node:worker_threads'
import { createAgent } from '@myelin/node'
import { SeededRandom } from '@myelin/testkit'
import { bundleBrowser } from '../../../scripts/bundle-browser.ts'

const page = `
  import { parentPort, workerData } from 'node:worker_threads'
  import { createAgent } from './myelin.mjs'

  const agent = await createAgent({ name: 'page' })
  agent.handle('json', ({ payload }) => payload + ', says the page')
  agent.handle('data', ({ payload }) => payload)
  const { payload } = await agent.request(await agent.join(workerData), 'json', 'Hello')
  parentPort.postMessage({ id: agent.id, answer: payload })`

/** The WebSocket of Node.js needs these globals, so they are hidden from the module alone. */
const hiddenGlobals = 'let Buffer, global, process, setImmediate;'

test('the built module, as a single file, asks an agent of Node.js and answers it', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-built-'))
  const module = join(folder.path, 'myelin.mjs')
  writeFileSync(module, hiddenGlobals + (await bundleBrowser(module)).code)
  writeFileSync(join(folder.path, 'page.mjs'), page)
  await using desk = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0/ws'] })
  desk.handle('json', ({ payload }) => `${payload}, says the desk`)
  const workerData = await desk.invite()
  await using thread = new Worker(join(folder.path, 'page.mjs'), { workerData, execArgv: [] })

  const [{ id, answer }] = await once(thread, 'message')
  assert.equal(answer, 'Hello, says the desk')
  assert.equal((await desk.request(id, 'json', 'Hello')).payload, 'Hello, says the page')

  // Long messages take other paths: records in parts, and memory that is used again.
  const long = new Uint8Array(300_000)
  new SeededRandom(1).fill(long)
  const { payload } = await desk.request(id, 'data', long)
  assert.equal(Buffer.compare(payload as Uint8Array, long), 0)
})
