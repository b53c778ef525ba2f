// `myelin a2a serve` with many tasks at once.

import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { joinRemotely } from '@myelin/assistants/client'
import { connectControl } from '@myelin/daemon/control'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { eventually } from '@myelin/testkit'
import { clientsOf, type Json, message, type TestClient } from '../a2a-world.ts'

const numbers = Array.from({ length: 40 }, (_none, at) => `${at}`)
const later = { configuration: { returnImmediately: true } }

test('letters and jobs get their own answers, jobs also across a restart of the agent', {
  tags: ['slow'],
}, async () => {
  await using opened = new AsyncDisposableStack()
  const folder = mkdtempSync(join(tmpdir(), 'myelin-a2a-'))
  opened.defer(() => rmSync(folder, { recursive: true }))
  const home = join(folder, 'laptop')
  const words = ['--home', home, '--config', join(folder, 'laptop.toml')]
  await runMyelin(['init', '--name', 'laptop', '--listen', '/ip4/127.0.0.1/tcp/0', ...words])
  const agent = opened.use(startMyelin(['up', ...words]))
  await agent.line(/^address/)
  const reviewer = opened.use(
    await joinRemotely(await connectControl(home), { name: 'reviewer', client: 'test' }),
  )
  const server = opened.use(
    startMyelin(['a2a', 'serve', 'reviewer', '--queue', 'echo', '--port', '0', '--home', home]),
  )
  const [url] = /http:\/\/[^/]+/.exec(await server.line(/^listening:/)) ?? []
  const authorization = `Bearer ${readFileSync(join(home, 'myelin-a2a-token'), 'utf8').trim()}`
  const begin = async (path: string) => {
    const [client] = clientsOf(`${url}/${path}`) as [TestClient]
    const call = (method: string, params: Json) => client.call(method, params, { authorization })
    const send = (text: string) =>
      call('SendMessage', { ...message(text, { contextId: 'c' }), ...later })
    const ids = (await Promise.all(numbers.map(send))).map(({ result }) => result.task.id)
    return async (state: string): Promise<Json[]> => {
      const count = async () => (await call('ListTasks', { status: state })).result.totalSize
      await eventually(async () => (await count()) === numbers.length)
      const tasks = await Promise.all(ids.map((id) => call('GetTask', { id })))
      return tasks.map(({ result }) =>
        result.artifacts?.map(({ parts }: Json) => parts[0].text).join(),
      )
    }
  }

  const letters = await begin('reviewer')
  await letters('TASK_STATE_WORKING')
  const ids = (await reviewer.inbox({ limit: 50 })).letters.map(({ id }) => id)
  for (const { id, text } of await reviewer.read(ids.toReversed()))
    await reviewer.send({ to: '', replyTo: id, text })
  assert.deepEqual(await letters('TASK_STATE_COMPLETED'), numbers)

  const jobs = await begin('echo')
  await jobs('TASK_STATE_WORKING')
  await agent[Symbol.asyncDispose]()
  await opened.use(startMyelin(['up', ...words])).line(/^address/)
  opened.use(startMyelin(['work', 'echo', '--concurrency', '4', ...words, '--', 'cat']))
  assert.deepEqual(await jobs('TASK_STATE_COMPLETED'), numbers)
})
