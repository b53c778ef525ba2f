// The official SDKs, each as client and as server, with twenty tasks at once in one context. No task
// is answered before all have come.

import assert from 'node:assert/strict'
import { execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text as readText } from 'node:stream/consumers'
import { test } from 'node:test'
import { promisify } from 'node:util'
import {
  AgentCard,
  SendMessageRequest,
  Task,
  TaskArtifactUpdateEvent,
  TaskStatusUpdateEvent,
} from '@a2a-js/sdk'
import { ClientFactory } from '@a2a-js/sdk/client'
import {
  AgentEvent,
  type AgentExecutor,
  DefaultRequestHandler,
  InMemoryTaskStore,
  JsonRpcTransportHandler,
  ServerCallContext,
} from '@a2a-js/sdk/server'
import { jobWorker, RemoteAgent } from '@myelin/a2a'
import { systemClock as clock } from '@myelin/base/system'
import { createAgent } from '@myelin/node'
import { patientMs } from '@myelin/testkit'
import { card, message, openWorld } from './a2a-world.ts'
import { forwarder } from './forwarder.ts'

const numbers = Array.from({ length: 20 }, (_none, at) => `${at}`)
const script = join(import.meta.dirname, 'python_crowd.py')
const isThere = spawnSync('python3', ['-c', 'import a2a, uvicorn']).status === 0
const skip =
  !isThere && 'no python3 with the A2A SDK here: pip install "a2a-sdk[http-server]" uvicorn'

function barrier(): () => Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>()
  let count = 0
  return () => {
    count += 1
    if (count === numbers.length) resolve()
    return promise
  }
}

async function checkClient(askAll: (url: string) => Promise<unknown>): Promise<void> {
  await using agent = await createAgent()
  const everyone = barrier()
  async function* answer({ input }: { input: string }) {
    await everyone()
    yield* ['for ', input]
  }
  agent.jobs.work<string>('crowd', answer, { concurrency: numbers.length })
  await using world = await openWorld({
    agents: [{ path: '', card, worker: jobWorker(agent.jobs, 'crowd') }],
  })
  assert.deepEqual(
    await askAll(world.url),
    numbers.map((number) => `for ${number}`),
  )
}

/** The server answers with the context and the text, in two chunks. */
async function checkServer(url: string): Promise<void> {
  const ask = forwarder(await RemoteAgent.open({ url, clock }))
  const [context] = `${await ask('hello')}`.split(' ')
  const answers = await Promise.all(numbers.map(ask))
  assert.deepEqual(
    answers.map(String),
    numbers.map((number) => `${context} ${number}`),
  )
}

test('each task of a client for JavaScript gets its own answer', () =>
  checkClient(async (url) => {
    const client = await new ClientFactory().createFromUrl(url)
    const ask = async (number: string) => {
      const request = SendMessageRequest.fromJSON(message(number, { contextId: 'crowd' }))
      const events = await Array.fromAsync(client.sendMessageStream(request))
      return events
        .flatMap(
          ({ payload }) =>
            (payload?.$case === 'artifactUpdate' && payload.value.artifact?.parts) || [],
        )
        .map(({ content }) => content?.value)
        .join('')
    }
    return await Promise.all(numbers.map(ask))
  }))

test('each task of a client for Python gets its own answer', { skip }, () =>
  checkClient(async (url) => {
    const run = promisify(execFile)('python3', [script, url], { timeout: patientMs(60_000) })
    return JSON.parse((await run).stdout)
  }),
)

test('each request to a server for JavaScript gets its own answer', async () => {
  const everyone = barrier()
  const executor: AgentExecutor = {
    execute: async ({ taskId, contextId, userMessage }, bus) => {
      const status = { state: 'TASK_STATE_WORKING' }
      bus.publish(AgentEvent.task(Task.fromJSON({ id: taskId, contextId, status })))
      const asked = userMessage.parts[0]?.content?.value
      if (asked !== 'hello') await everyone()
      for (const text of [contextId, ` ${asked}`]) {
        const artifact = { artifactId: 'a', parts: [{ text }] }
        const update = { taskId, contextId, artifact, append: text !== contextId }
        bus.publish(AgentEvent.artifactUpdate(TaskArtifactUpdateEvent.fromJSON(update)))
      }
      const end = { taskId, contextId, status: { state: 'TASK_STATE_COMPLETED' } }
      bus.publish(AgentEvent.statusUpdate(TaskStatusUpdateEvent.fromJSON(end)))
      bus.finished()
    },
    cancelTask: async () => {},
  }
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
  const shown = {
    ...card,
    supportedInterfaces: [{ url, protocolBinding: 'JSONRPC', protocolVersion: '1.0' }],
  }
  const handler = new DefaultRequestHandler(
    AgentCard.fromJSON(shown),
    new InMemoryTaskStore(),
    executor,
  )
  const transport = new JsonRpcTransportHandler(handler)
  server.on('request', async (request, response) => {
    const context = new ServerCallContext({ requestedVersion: '1.0' })
    const json =
      request.method === 'GET' ? shown : await transport.handle(await readText(request), context)
    response.writeHead(200, { 'content-type': 'application/json', connection: 'close' })
    response.end(JSON.stringify(json))
  })
  await checkServer(url)
})

test('each request to a server for Python gets its own answer', { skip }, async () => {
  const child = spawn('python3', [script], { stdio: ['ignore', 'pipe', 'inherit'] })
  const ended = once(child, 'close')
  try {
    const { value: url = '' } = await createInterface(child.stdout)[Symbol.asyncIterator]().next()
    await checkServer(url)
  } finally {
    child.kill('SIGKILL')
    await ended
  }
})
