// What the handler of a queue learns about the conversation of its task.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { type A2aConversation, jobWorker, type ServedJobs } from '@myelin/a2a'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { historyBytesMax } from '../src/limits.ts'
import { card, clientsOf, type Json, message, openWorld, type TestClient } from './a2a-world.ts'

const agent = await createAgent()
const folder = mkdtempSync(join(tmpdir(), 'myelin-a2a-conversations-'))
after(async () => {
  await agent[Symbol.asyncDispose]()
  rmSync(folder, { recursive: true })
})

const later = { configuration: { returnImmediately: true } }
const inputs: A2aConversation[] = []
agent.jobs.work<A2aConversation>(
  'chat',
  async function* ({ input, signal }) {
    inputs.push(input)
    const text = input.messages.at(-1)?.content ?? ''
    if (text === 'fail') throw new Error('a crash')
    yield 're: '
    if (text === 'stop') await once(signal, 'abort')
    yield text.slice(0, 8)
  },
  { concurrency: 2 },
)

async function serve(queue: string, jobs: ServedJobs = agent.jobs, home?: string) {
  const worker = jobWorker(jobs, queue, { attempts: 1, withHistory: queue === 'chat' })
  const world = await openWorld({
    agents: [{ path: '', card, worker }],
    callerOf: ({ headers }) => String(headers['x-client'] ?? 'ann'),
    home,
  })
  const [client] = clientsOf(world.url) as [TestClient]
  const say = async (text: string, contextId: string, from = 'ann', more = {}): Promise<Json> => {
    const request = { ...message(text, { contextId }), ...more }
    return (await client.call('SendMessage', request, { 'x-client': from })).result.task
  }
  const get = async (id: string): Promise<Json> => (await client.call('GetTask', { id })).result
  return { ...client, say, get, [Symbol.asyncDispose]: () => world[Symbol.asyncDispose]() }
}

const lastTexts = () => inputs.at(-1)?.messages.map(({ role, content }) => `${role} ${content}`)

test('a handler gets the turns that its client has had in this context, and no others', async () => {
  await using client = await serve('chat')
  const { contextId } = await client.say('one', '')
  await client.say('aside', 'other')
  await client.say('mine', contextId, 'eve')
  assert.deepEqual(inputs.at(-1), {
    client: 'eve',
    conversation: `eve/${contextId}`,
    messages: [{ role: 'user', content: 'mine' }],
    omitted: 0,
  })
  await client.say('two', contextId)
  await client.say('three', contextId)
  assert.deepEqual(lastTexts(), [
    'user one',
    'assistant re: one',
    'user two',
    'assistant re: two',
    'user three',
  ])
})

test('a cancelled turn stays as far as it came, and a failed one is left out', async () => {
  await using client = await serve('chat')
  await client.say('fail', 'c')
  const { id } = await client.say('stop', 'c', 'ann', later)
  await eventually(async () => (await client.get(id)).artifacts !== undefined)
  await client.call('CancelTask', { id })
  await client.say('go on', 'c')
  assert.deepEqual(lastTexts(), ['user stop', 'assistant re: ', 'user go on'])
})

test('a long conversation loses its oldest turns, and says how many', async () => {
  await using client = await serve('chat')
  for (const text of ['old', 'x'.repeat(historyBytesMax), 'new', 'last'])
    await client.say(text, 'c')
  assert.deepEqual(lastTexts(), ['user new', 'assistant re: new', 'user last'])
  assert.equal(inputs.at(-1)?.omitted, 2)
})

test('every job has labels that no other client can get, and its input stays plain', async () => {
  const labels: Readonly<Record<string, string>>[] = []
  agent.jobs.work('plain', (job) => {
    labels.push(job.labels)
    return job.input
  })
  await using client = await serve('plain')
  const senders = [
    ['a', 'seven'],
    ['b', 'seven'],
    ['a', 'b/c'],
    ['a/b', 'c'],
    ['a', 'line\nbreak'],
    ['a', 'é'.repeat(256)],
  ] as const
  for (const [from, contextId] of senders)
    assert.equal((await client.say('hi', contextId, from)).artifacts[0].parts[0].text, 'hi')
  assert.deepEqual(labels[0], { 'a2a-client': 'a', 'a2a-conversation': 'a/seven' })
  assert.equal(new Set(labels.map((one) => one['a2a-conversation'])).size, senders.length)
})

test('an unconfirmed job is submitted again with the same history after a restart', async () => {
  const home = mkdtempSync(join(folder, 'home'))
  const submit: ServedJobs['submit'] = async (...order) => {
    const job = await agent.jobs.submit(...order)
    const isLost = (order[1] as A2aConversation).messages.at(-1)?.content === 'lost'
    return isLost ? await new Promise<never>(() => {}) : job
  }
  let id = ''
  {
    await using client = await serve('chat', { get: agent.jobs.get, submit }, home)
    id = (await client.say('lost', 'c', 'ann', later)).id
    await client.say('overtakes', 'c')
  }
  await using client = await serve('chat', agent.jobs, home)
  await eventually(async () => !/SUBMITTED|WORKING/.test((await client.get(id)).status.state))
  assert.equal((await client.get(id)).status.state, 'TASK_STATE_COMPLETED')
})
