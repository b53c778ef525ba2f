// Where the exception of a handler is seen.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { Refusal } from '@myelin/fabric'
import { type CreateAgentOptions, createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

function callModel(what: string): never {
  throw new Error(`${what} failed`, { cause: new Error('https://me:hunter2@example.org refuses') })
}

function printedIn(t: TestContext): string[] {
  const printed: string[] = []
  t.mock.method(console, 'error', (text: string) => void printed.push(text))
  return printed
}

let scenes = 0
async function scene(t: TestContext, options: CreateAgentOptions = {}) {
  scenes += 1
  const server = await createAgent({ listen: [`/memory/handler-errors-${scenes}`], ...options })
  const caller = await createAgent()
  t.after(() => Promise.all([server.close(), caller.close()]))
  await caller.join(await server.invite({ roles: ['member'] }), { roles: ['member'] })
  server.handle<string>('json', ({ payload }) => {
    if (payload === 'refuse') throw new Refusal('no')
    callModel(payload)
  })
  const ask = (what: string) => caller.request(server.id, 'json', what).catch((error) => error)
  return { server, caller, ask }
}

test('the program of a handler sees its exception with the stack, and the caller does not', async (t) => {
  const printed = printedIn(t)
  const { server, caller, ask } = await scene(t)
  await ask('refuse')
  assert.equal(printed.length, 0)
  const { code, message } = await ask('question')
  assert.equal(code, 'FABRIC_HANDLER_FAILED')
  assert.doesNotMatch(message, /question|callModel/)
  assert.match(printed.join(), /question failed\n +at callModel.*caused by.*\*@example.org/s)

  await caller.mail.send(server.id, 'json', 'mail')
  server.handleStream('data', () => callModel('stream'))
  ;(await caller.stream(server.id, 'data')).finish()
  await server.topics.subscribe('news', () => callModel('topic')).ready
  await caller.topics.publish('news', new Uint8Array(1))
  server.jobs.work('queue', () => callModel('job'))
  await server.jobs.submit('queue', 1, { attempts: 1 })
  for (const what of ['mail', 'stream', 'topic', 'job'])
    await eventually(() => printed.some((text) => text.includes(`${what} failed\n`)))
  assert.doesNotMatch(printed.join(), /hunter2/)
})

test('a logger or a log file takes the place of standard error', async (t) => {
  const printed = printedIn(t)
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-log-'))
  const file = join(folder.path, 'agent.log')
  for (const options of [{ logger: silentLogger }, { log: { file } }]) {
    const { server, ask } = await scene(t, options)
    await ask('question')
    await server.close()
  }
  assert.deepEqual(printed, [])
  assert.match(readFileSync(file, 'utf8'), /handler-failed.*question failed.*at callModel/)
})

test('the reset of another stream is a failure of the handler', async (t) => {
  const printed = printedIn(t)
  const { server, caller } = await scene(t)
  server.handleStream('data', async () => {
    const onward = await server.stream(caller.id, 'unhandled')
    onward.finish()
    await onward.closed()
  })
  const stream = await caller.stream(server.id, 'data')
  stream.finish()
  await assert.rejects(stream.closed(), /FABRIC_HANDLER_FAILED/)
  assert.match(printed.join(), /FABRIC_NO_HANDLER/)
})
