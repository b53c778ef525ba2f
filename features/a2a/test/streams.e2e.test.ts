import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import type { A2aHttpServer } from '@myelin/a2a'
import {
  card,
  clientsOf,
  gate,
  type Json,
  meets,
  message,
  openWorld,
  type TestClient,
  worker,
} from './a2a-world.ts'

let world: A2aHttpServer
before(async () => {
  world = await openWorld()
})
after(() => world[Symbol.asyncDispose]())

type Events = Awaited<ReturnType<TestClient['stream']>>

async function allOf(events: Events) {
  const all: { id: string; event: Json }[] = []
  for await (const one of events) all.push(one)
  return all
}

const kindsOf = (all: readonly { event: Json }[]) =>
  all.map(({ event }) => {
    const [kind = ''] = Object.keys(event)
    const state = event[kind].status?.state
    return state === undefined ? kind : `${kind} ${state.replace('TASK_STATE_', '')}`
  })

for (const index of [0, 1]) {
  const client = () => clientsOf(world.url)[index] as TestClient
  const name = ['JSON-RPC', 'HTTP+JSON'][index]

  test(`${name}: a stream shows the whole life of a task and then ends`, async () => {
    meets('CORE-STREAM-001', 'CORE-STREAM-003', 'STREAM-ORDER-001')
    meets('JSONRPC-SSE-001', 'HTTP_JSON-SSE-001')
    const all = await allOf(await client().stream('SendStreamingMessage', message('chunks a b')))
    assert.deepEqual(kindsOf(all), [
      'task SUBMITTED',
      'statusUpdate WORKING',
      'artifactUpdate',
      'artifactUpdate',
      'statusUpdate COMPLETED',
    ])
    assert.deepEqual(
      [all[2]?.event.artifactUpdate.lastChunk, all[3]?.event.artifactUpdate.append],
      [undefined, true],
    )
    const { id } = all[0]?.event.task ?? {}
    const { artifacts } = (await client().call('GetTask', { id })).result
    assert.deepEqual(
      artifacts[0].parts.map(({ text }: Json) => text),
      ['a b', '!'],
    )
  })

  test(`${name}: an answer without a task is the only event`, async () => {
    meets('CORE-STREAM-002')
    const all = await allOf(await client().stream('SendStreamingMessage', message('say hello')))
    assert.deepEqual(kindsOf(all), ['message'])
  })

  test(`${name}: all streams of a task get the same, also when one of them is closed`, async () => {
    meets('STREAM-SUB-001', 'STREAM-SUB-002')
    meets('STREAM-ORDER-002', 'STREAM-ORDER-003', 'STREAM-ORDER-004')
    const first = await client().stream('SendStreamingMessage', message('wait'))
    const { id } = (await first.next()).value?.event.task ?? {}
    const [left, second, third] = await Promise.all(
      [0, 1, 2].map(() => client().stream('SubscribeToTask', { id })),
    )
    assert.equal((await left?.next())?.value?.event.task.id, id)
    await left?.return(undefined)
    await first.return(undefined)
    gate.open()
    const [one, other] = await Promise.all([second, third].map((events) => allOf(events as Events)))
    assert.deepEqual(one, other)
    assert.equal(kindsOf(one ?? []).at(-1), 'statusUpdate COMPLETED')
  })

  test(`${name}: a task that has ended or does not exist has no stream`, async () => {
    meets('STREAM-SUB-003', 'STREAM-SUB-004')
    const { id } = (await client().call('SendMessage', message('work'))).result.task
    await assert.rejects(client().stream('SubscribeToTask', { id }), /UNSUPPORTED_OPERATION/)
    await assert.rejects(client().stream('SubscribeToTask', { id: 'none' }), /TASK_NOT_FOUND/)
  })

  test(`${name}: a client that lost its stream gets what it missed, also after a restart`, async () => {
    const home = mkdtempSync(join(tmpdir(), 'myelin-a2a-'))
    try {
      let id = ''
      let lastId = ''
      {
        await using before = await openWorld({ home })
        const events = await (clientsOf(before.url)[index] as TestClient).stream(
          'SendStreamingMessage',
          message('chunks x'),
        )
        const first = (await events.next()).value
        id = first?.event.task.id
        lastId = (await events.next()).value?.id ?? ''
        await events.return(undefined)
        const [, ...rest] = [lastId]
        assert.deepEqual([lastId, rest], ['2', []])
      }
      await using again = await openWorld({ home })
      const later = clientsOf(again.url)[index] as TestClient
      const missed = await later.stream('SubscribeToTask', { id }, { 'last-event-id': lastId })
      const all = await allOf(missed)
      assert.deepEqual(kindsOf(all), [
        'task WORKING',
        'artifactUpdate',
        'artifactUpdate',
        'statusUpdate COMPLETED',
      ])
      assert.equal(all[0]?.event.task.artifacts, undefined)
    } finally {
      rmSync(home, { recursive: true })
    }
  })
}

test('a task whose work ended with the server fails at the next start', async () => {
  const home = mkdtempSync(join(tmpdir(), 'myelin-a2a-'))
  try {
    const ids: string[] = []
    {
      await using before = await openWorld({ home })
      const configuration = { returnImmediately: true }
      for (const text of ['wait', 'ask which'])
        for (const { call } of clientsOf(before.url))
          ids.push((await call('SendMessage', { ...message(text), configuration })).result.task.id)
    }
    // The worker goes on, but its server has ended.
    gate.open()
    await using again = await openWorld({ home })
    const [client] = clientsOf(again.url)
    const states: string[] = []
    for (const id of ids) states.push((await client?.call('GetTask', { id }))?.result.status.state)
    assert.deepEqual(states, [
      'TASK_STATE_FAILED',
      'TASK_STATE_FAILED',
      'TASK_STATE_INPUT_REQUIRED',
      'TASK_STATE_INPUT_REQUIRED',
    ])
  } finally {
    rmSync(home, { recursive: true })
  }
})

test('an agent that does not stream says so', async () => {
  meets('CORE-CAP-002')
  const silent = { ...card, capabilities: { streaming: false } }
  await using quiet = await openWorld({ agents: [{ path: '', card: silent, worker }] })
  for (const { stream } of clientsOf(quiet.url))
    await assert.rejects(stream('SendStreamingMessage', message('work')), /UNSUPPORTED_OPERATION/)
})
