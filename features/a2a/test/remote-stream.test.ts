// The streams of an agent elsewhere, which is played by a function.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RemoteAgent } from '@myelin/a2a'
import { systemClock as clock } from '@myelin/base/system'
import { card } from './a2a-world.ts'

const ids = { taskId: 't', contextId: 'c' }
const done = { state: 'TASK_STATE_COMPLETED' }
const begun = JSON.stringify({ task: { id: 't', status: { state: 'TASK_STATE_WORKING' } } })
const ended = JSON.stringify({ statusUpdate: { ...ids, status: done } })
const stored = {
  id: 't',
  status: done,
  artifacts: [{ artifactId: 'a', parts: [{ text: 'kept' }] }],
}

function chunk(text: string, append: boolean): string {
  const artifact = { artifactId: 'a', parts: [{ text }] }
  return JSON.stringify({ artifactUpdate: { ...ids, artifact, append } })
}

/** The events arrive byte by byte. `GetTask` gives `stored`. */
async function answerOf(...events: string[]): Promise<string> {
  const url = 'http://agent.example'
  const supportedInterfaces = [{ url, protocolBinding: 'HTTP+JSON', protocolVersion: '1.0' }]
  const mock: typeof fetch = async (input, init) => {
    if (String(input).includes('/tasks/')) return Response.json(stored)
    if (init?.method !== 'POST')
      return Response.json({ ...card, supportedInterfaces, capabilities: { streaming: true } })
    const bytes = Buffer.from(events.map((event) => `: beat\r\ndata: ${event}\r\n\r\n`).join(''))
    const body = ReadableStream.from([...bytes].map((byte) => Uint8Array.of(byte)))
    return new Response(body, { headers: { 'content-type': 'text/event-stream' } })
  }
  return (await (await RemoteAgent.open({ url, clock, fetch: mock })).ask('x')).text
}

test('chunks are appended, and one without append replaces them', async () => {
  const chunks = [chunk('wrong', false), chunk('caf', false), chunk('é', true)]
  assert.equal(await answerOf(begun, ...chunks, ended), 'café')
})

test('the task of a stream that ends early is fetched', async () => {
  assert.equal(await answerOf(begun, chunk('k', false)), 'kept')
  await assert.rejects(answerOf(), /ended without a task/)
})

test('an event whose data would change is refused, also over several lines', async () => {
  const part = '{"data":\r\ndata: [12345678901234567890]}'
  const answer = answerOf(`{"message":{"messageId":"m","parts":[${part}]}}`)
  await assert.rejects(answer, /12345678901234567890 cannot be kept/)
})
