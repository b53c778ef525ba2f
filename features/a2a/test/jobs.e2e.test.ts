// The jobs of a real agent as tasks.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { jobWorker, type ServedJobs } from '@myelin/a2a'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { card, clientsOf, type Json, message, openWorld, type TestClient } from './a2a-world.ts'

const agent = await createAgent()
const folder = mkdtempSync(join(tmpdir(), 'myelin-a2a-jobs-'))
after(async () => {
  await agent[Symbol.asyncDispose]()
  rmSync(folder, { recursive: true })
})

const later = { configuration: { returnImmediately: true } }

async function serve(queue: string, jobs: ServedJobs = agent.jobs) {
  const worker = jobWorker(jobs, queue, { attempts: 2, backoffMs: 1 })
  const agents = [{ path: '', card: { ...card, inputModes: ['*/*'] }, worker }]
  const home = mkdtempSync(join(folder, queue))
  const open = async () => {
    const world = await openWorld({ agents, home })
    const [client] = clientsOf(world.url) as [TestClient]
    const get = async (id: string): Promise<Json> => (await client.call('GetTask', { id })).result
    return { ...client, get, [Symbol.asyncDispose]: () => world[Symbol.asyncDispose]() }
  }
  return open
}

const textsOf = ({ artifacts = [] }: Json): string[] =>
  artifacts.map(
    ({ name, parts }: Json) => `${name} ${parts.map(({ text }: Json) => text).join('')}`,
  )

test('parts stream, and those of a later attempt replace them', async () => {
  const seen = Promise.withResolvers<void>()
  agent.jobs.work('retried', async function* ({ attempt }) {
    yield* ['a', attempt === 1 ? 'wrong' : 'b']
    if (attempt > 1) return 'done'
    await seen.promise
    throw new Error('a crash')
  })
  await using client = await (await serve('retried'))()
  let [id, shown] = ['', '']
  for await (const { event } of await client.stream('SendStreamingMessage', message('x'))) {
    id = event.task?.id ?? id
    const { artifact, append } = event.artifactUpdate ?? {}
    if (artifact?.name !== 'output') continue
    shown = (append ? shown : '') + artifact.parts.map(({ text }: Json) => text).join('')
    if (shown === 'awrong') seen.resolve()
  }
  assert.equal(shown, 'ab')
  assert.deepEqual(textsOf(await client.get(id)), ['output ab', 'result done'])
})

test('a dead job fails its task with its message, and without its causes', async () => {
  const cause = new Error('/srv/other-customer')
  agent.jobs.work('dead', () => Promise.reject(new Error('the disk is full', { cause })))
  await using client = await (await serve('dead'))()
  const { status } = (await client.call('SendMessage', message('x'))).result.task
  assert.equal(status.state, 'TASK_STATE_FAILED')
  assert.match(status.message.parts[0].text, /the disk is full$/)
})

test('files and data reach the handler, and more parts than a task has events come back', async () => {
  agent.jobs.work<Json>('values', async function* ({ input }) {
    yield input.parts[0].raw
    for (let count = 0; count < 12_000; count += 1) yield 'x'
    return { name: input.parts[0].filename, data: input.parts[1].data, large: 2n ** 60n }
  })
  await using client = await (await serve('values'))()
  const parts = [{ raw: 'if8A', filename: 'a.png' }, { data: [1] }]
  const { artifacts } = (await client.call('SendMessage', message('', { parts }))).result.task
  assert.deepEqual([artifacts[0].parts[0].raw, artifacts[0].parts.length], ['if8A', 12_001])
  assert.deepEqual(artifacts[1].parts[0].data, { name: 'a.png', data: [1], large: `${2n ** 60n}` })
})

test('cancelling a task aborts the handler, and a second message is refused', async () => {
  const [begun, aborted] = [Promise.withResolvers<void>(), Promise.withResolvers<unknown>()]
  agent.jobs.work('long', async ({ signal }) => {
    begun.resolve()
    aborted.resolve(await once(signal, 'abort'))
  })
  await using client = await (await serve('long'))()
  const { id } = (await client.call('SendMessage', { ...message('x'), ...later })).result.task
  await begun.promise
  const second = await client.call('SendMessage', message('y', { taskId: id }))
  assert.equal(second.reason, 'UNSUPPORTED_OPERATION')
  assert.equal((await client.call('CancelTask', { id })).result.status.state, 'TASK_STATE_CANCELED')
  await aborted.promise
})

for (const isConfirmed of [true, false])
  test(`a task goes on after a restart with its one ${isConfirmed ? 'known' : 'unconfirmed'} job`, async () => {
    const queue = `restart-${isConfirmed}`
    const [begun, restarted] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    agent.jobs.work(queue, async function* () {
      yield 'a'
      begun.resolve()
      await restarted.promise
      yield 'b'
      return 'ab'
    })
    let submitted = 0
    const open = await serve(queue, {
      get: agent.jobs.get,
      submit: async (...order) => {
        const isLost = !isConfirmed && submitted++ === 0
        const job = await agent.jobs.submit(...order)
        return isLost ? await new Promise<never>(() => {}) : job
      },
    })
    let id = ''
    {
      await using client = await open()
      id = (await client.call('SendMessage', { ...message('x'), ...later })).result.task.id
      await begun.promise
      if (isConfirmed) await eventually(async () => textsOf(await client.get(id)).length > 0)
    }
    await using client = await open()
    restarted.resolve()
    await eventually(async () => (await client.get(id)).status.state === 'TASK_STATE_COMPLETED')
    assert.deepEqual(textsOf(await client.get(id)), ['output ab'])
    assert.equal((await agent.jobs.list({ queue })).length, 1)
  })
