// A caller that gives up ends the task of an agent elsewhere, however that task is followed.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TaskState } from '@a2a-js/sdk'
import { type A2aWorker, RemoteAgent, textPart } from '@myelin/a2a'
import { systemClock as clock } from '@myelin/base/system'
import { eventually } from '@myelin/testkit'
import { card, openWorld } from './a2a-world.ts'

async function openRemote(streaming: boolean) {
  const seen = { received: 0, cancelled: 0, begin: Promise.withResolvers<void>() }
  const worker: A2aWorker = {
    receive: async (turn) => {
      if (turn.text === 'ask')
        return turn.state(TaskState.TASK_STATE_INPUT_REQUIRED, [textPart('?')])
      seen.received += 1
      if (turn.text === 'late') await seen.begin.promise
      turn.state(TaskState.TASK_STATE_WORKING)
      if (turn.text !== 'large') return
      turn.artifact({ parts: [textPart('x'.repeat(5_000_000))] })
      turn.complete()
    },
    cancel: async () => {
      seen.cancelled += 1
    },
  }
  const agents = [{ path: '', card: { ...card, capabilities: { streaming } }, worker }]
  const world = await openWorld({ agents })
  const remote = await RemoteAgent.open({ url: world.url, clock })
  const giveUp = async (text: string, before = {}): Promise<void> => {
    const stop = new AbortController()
    const asked = remote.ask(text, { ...before, signal: stop.signal })
    await eventually(() => seen.received === 1)
    stop.abort()
    await assert.rejects(asked, { name: 'AbortError' })
  }
  return { seen, remote, giveUp, [Symbol.asyncDispose]: () => world[Symbol.asyncDispose]() }
}

for (const streaming of [true, false]) {
  const kind = streaming ? 'with streams' : 'without streams'

  test(`${kind}, a task is cancelled while it works`, async () => {
    await using agent = await openRemote(streaming)
    await agent.giveUp('work')
    await eventually(() => agent.seen.cancelled === 1)
  })

  test(`${kind}, a task is cancelled that begins after its caller has gone`, async () => {
    await using agent = await openRemote(streaming)
    await agent.giveUp('late')
    agent.seen.begin.resolve()
    await eventually(() => agent.seen.cancelled === 1)
  })

  test(`${kind}, a task is cancelled after its question was answered`, async () => {
    await using agent = await openRemote(streaming)
    await agent.giveUp('work', await agent.remote.ask('ask'))
    await eventually(() => agent.seen.cancelled === 1)
  })

  test(`${kind}, an artifact beyond the SDK's limit for events arrives`, async () => {
    await using agent = await openRemote(streaming)
    assert.equal((await agent.remote.ask('large')).text.length, 5_000_000)
    assert.equal(agent.seen.cancelled, 0)
  })
}
