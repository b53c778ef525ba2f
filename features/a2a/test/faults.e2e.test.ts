import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import { type A2aWorker, RemoteAgent, textPart } from '@myelin/a2a'
import { jsonDepthMax, type Logger, silentLogger } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { saveFolder } from '@myelin/node'
import { requestBytesMax, taskBytesMax } from '../src/limits.ts'
import { textOf } from '../src/part-text.ts'
import { linesOf } from '../src/session-binding.ts'
import { card, clientsOf, type Json, message, openWorld, type TestClient } from './a2a-world.ts'

const nested = (depth: number, inner = '1') => `${'['.repeat(depth)}${inner}${']'.repeat(depth)}`

function recorder() {
  const events: string[] = []
  const logger: Logger = { ...silentLogger, log: (_level, event) => void events.push(event) }
  return { events, logger }
}

test('JSON that is too deep is refused by every binding, and the server goes on', async () => {
  const { events, logger } = recorder()
  await using world = await openWorld({ logger })
  const params = JSON.stringify(message('do it', { metadata: { a: 0 } })).replace(
    '"a":0',
    `"a":${nested(200_000)}`,
  )
  const post = (path: string, body: string) => {
    const headers = { 'a2a-version': '1.0', 'content-type': 'application/json' }
    return fetch(world.url + path, { method: 'POST', headers, body })
  }
  assert.equal((await post('/message:send', params)).status, 400)
  const rpc = await post('/', `{"jsonrpc":"2.0","id":1,"method":"SendMessage","params":${params}}`)
  assert.match(((await rpc.json()) as Json).error.message, /nested/)
  assert.equal(events.filter((event) => event === 'a2a-call-refused').length, 2)
  const line = async function* () {
    yield Buffer.from(`${params}\n`)
  }
  await assert.rejects(linesOf(line()).next(), /nested/)
  const metadata = { a: JSON.parse(nested(jsonDepthMax - 4)) }
  for (const client of clientsOf(world.url)) {
    const { result } = await client.call('SendMessage', message('do it', { metadata }))
    assert.equal(result.task.status.state, 'TASK_STATE_COMPLETED')
  }
})

test('a task that cannot even be marked as failed ends its request with an error', async () => {
  const { events, logger } = recorder()
  const worker: A2aWorker = {
    receive: async (turn) => {
      if (turn.text === 'begun') turn.begin()
      turn.book.database.put = () => assert.fail('the disk is full')
      turn.complete()
    },
  }
  for (const text of ['begun', 'not begun']) {
    await using world = await openWorld({ agents: [{ path: '', card, worker }], logger })
    const [, client] = clientsOf(world.url) as [TestClient, TestClient]
    assert.equal((await client.call('SendMessage', message(text))).response.status, 500)
  }
  assert.equal(events.filter((event) => event === 'a2a-task-not-stored').length, 2)
})

test('damaged tasks are set aside and named, and the server starts with the others', async () => {
  const home = mkdtempSync(join(tmpdir(), 'myelin-'))
  using _home = { [Symbol.dispose]: () => rmSync(home, { recursive: true }) }
  const ids: string[] = []
  {
    await using world = await openWorld({ home })
    const [client] = clientsOf(world.url) as [TestClient]
    for (const text of ['ask a', 'ask b', 'ask c', 'do d', 'do e'])
      ids.push((await client.call('SendMessage', message(text))).result.task.id)
  }
  const [cut = '', deep = '', hooked = '', ended = '', whole] = ids
  {
    using file = new DatabaseSync(join(home, 'a2a.sqlite'))
    const damage = file.prepare(
      'UPDATE task SET document = ?, state = coalesce(?, state) WHERE id = ?',
    )
    damage.run('{"id":', 2, cut)
    damage.run(`{"id":"${deep}","metadata":{"a":${nested(200_000)}}}`, 2, deep)
    damage.run('null', null, ended)
    file.prepare("INSERT INTO hook VALUES (?, 'h', 'no JSON', 0)").run(hooked)
  }
  const { events, logger } = recorder()
  {
    await using world = await openWorld({ home, logger })
    const [client] = clientsOf(world.url) as [TestClient]
    const { tasks } = (await client.call('ListTasks', {})).result
    assert.deepEqual(
      tasks.map(({ id }: Json) => id),
      [whole],
    )
  }
  assert.equal(events.filter((event) => event === 'a2a-task-set-aside').length, 4)
  using file = new DatabaseSync(join(home, 'a2a.sqlite'))
  assert.equal(file.prepare('SELECT id FROM damaged_task').all().length, 4)
})

test('the tasks of a running server are backed up, and a second server is refused', {
  tags: ['slow'],
}, async () => {
  const root = mkdtempSync(join(tmpdir(), 'myelin-'))
  using _root = { [Symbol.dispose]: () => rmSync(root, { recursive: true }) }
  const [home, target] = [mkdtempSync(join(root, 'home-')), join(root, 'backup')]
  await using world = await openWorld({ home })
  const [client] = clientsOf(world.url) as [TestClient]
  await client.call('SendMessage', message('ask a'))
  await saveFolder({ folder: home, target })
  using file = new DatabaseSync(join(target, 'a2a.sqlite'))
  assert.equal(file.prepare('SELECT id FROM task').all().length, 1)
  await assert.rejects(openWorld({ home }), /another A2A server/)
})

test('a task cannot grow without end', { tags: ['slow'] }, async () => {
  await using world = await openWorld()
  const [client] = clientsOf(world.url) as [TestClient]
  const taskId = (await client.call('SendMessage', message('ask first'))).result.task.id
  const metadata = { filler: 'x'.repeat(requestBytesMax - 1000) }
  const reasons: unknown[] = []
  for (let count = 0; count < taskBytesMax / requestBytesMax + 2; count += 1) {
    const more = {
      ...message('ask more', { taskId, metadata }),
      configuration: { historyLength: 0 },
    }
    reasons.push((await client.call('SendMessage', more)).reason)
  }
  assert.deepEqual([reasons[0], reasons.at(-1)], [undefined, 'UNSUPPORTED_OPERATION'])
})

test('deep data does not multiply when it becomes text', () => {
  const written = nested(200, '1,'.repeat(20_000).slice(0, -1))
  const content = { $case: 'data', value: JSON.parse(written) } as const
  assert.equal(textOf([{ ...textPart(''), content }]).length, written.length)
})

test('an answer of an agent elsewhere that is too deep is an error', async () => {
  const opening = RemoteAgent.open({
    url: 'http://127.0.0.1:1',
    clock,
    fetch: async () => new Response(nested(200_000)),
  })
  await assert.rejects(opening, { code: 'GATEWAY_REMOTE', message: /nested too deeply/ })
})
