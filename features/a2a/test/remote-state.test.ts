// What is told of an agent elsewhere that stops taking calls. It is played by a function.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RemoteAgent } from '@myelin/a2a'
import { silentLogger } from '@myelin/base'
import { eventually, VirtualClock } from '@myelin/testkit'
import { remoteWatchMs } from '../src/limits.ts'
import { card } from './a2a-world.ts'

const url = 'http://agent.example/hidden'

async function openRemote() {
  const supportedInterfaces = [{ url, protocolBinding: 'JSONRPC', protocolVersion: '1.0' }]
  const agent = { isDown: false, status: 200, part: '{"text":"yes"}' }
  const mock: typeof fetch = async (_input, init) => {
    if (agent.isDown) throw new TypeError('fetch failed', { cause: new Error('ECONNREFUSED') })
    if (init?.method !== 'POST') return Response.json({ ...card, supportedInterfaces })
    const { id } = JSON.parse(String(init.body))
    const result = `{"message":{"messageId":"m","parts":[${agent.part}]}}`
    return new Response(`{"jsonrpc":"2.0","id":${id},"result":${result}}`, { status: agent.status })
  }
  const events: string[] = []
  const logger = {
    ...silentLogger,
    log: (_level: string, event: string) => void events.push(event),
  }
  const clock = new VirtualClock()
  return {
    agent,
    events,
    clock,
    remote: await RemoteAgent.open({ url, clock, logger, fetch: mock }),
  }
}

test('an agent that is away is named with the cause, and logged once for each change', async () => {
  const { agent, events, remote } = await openRemote()
  agent.isDown = true
  for (const text of ['a', 'b'])
    await assert.rejects(
      remote.ask(text),
      /agent\.example cannot be reached \(ECONNREFUSED\); check/,
    )
  assert.equal(remote.health().state, 'fault')
  agent.isDown = false
  await remote.ask('c')
  assert.equal(remote.health().state, 'ok')
  assert.deepEqual(events, ['a2a-remote-failed', 'a2a-remote-back'])
})

test('a refused token, a wrong path and a proxy without its agent are faults', async () => {
  for (const status of [401, 404, 502]) {
    const { agent, remote } = await openRemote()
    agent.status = status
    await assert.rejects(remote.ask('a'), new RegExp(`status ${status}; `))
    assert.equal(remote.health().state, 'fault')
  }
})

test('health follows the agent while there are no calls', async () => {
  const { agent, clock, remote } = await openRemote()
  const ending = new AbortController()
  const watching = remote.watch(ending.signal)
  for (const state of ['fault', 'ok']) {
    agent.isDown = state === 'fault'
    await clock.advance(remoteWatchMs)
    await eventually(() => remote.health().state === state)
  }
  ending.abort()
  await watching
})

test('an answer whose data would change is refused', async () => {
  const { agent, remote } = await openRemote()
  agent.part = '{"data":[12345678901234567890]}'
  await assert.rejects(remote.ask('a'), /12345678901234567890 cannot be kept/)
  agent.part = '{"text":"yes","metadata":{"ns":12345678901234567890}}'
  assert.equal((await remote.ask('a')).text, 'yes')
})

test('a token that HTTP cannot carry is not shown', async () => {
  const opening = RemoteAgent.open({ url, token: 'se\ncret', clock: new VirtualClock() })
  await assert.rejects(opening, /its token has a character that HTTP does not allow$/)
})
