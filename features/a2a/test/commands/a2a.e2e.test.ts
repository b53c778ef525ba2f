// `myelin a2a serve` beside a running agent, with an assistant that answers.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import type { AgentCard } from '@a2a-js/sdk'
import type { A2aConversation } from '@myelin/a2a'
import type { Assistant } from '@myelin/assistants'
import { joinRemotely } from '@myelin/assistants/client'
import { connectControl } from '@myelin/daemon/control'
import { type RunningMyelin, runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { createAgent, restoreFolder, saveFolder } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const folder = mkdtempSync(join(tmpdir(), 'myelin-a2a-'))
const home = join(folder, 'laptop')
const words = ['--home', home, '--config', join(folder, 'laptop.toml')]
let agent: RunningMyelin
let reviewer: Assistant

before(async () => {
  await runMyelin(['init', '--name', 'laptop', '--listen', '/ip4/127.0.0.1/tcp/0', ...words])
  agent = startMyelin(['up', ...words])
  await agent.line(/^address/)
  reviewer = await joinRemotely(await connectControl(home), { name: 'reviewer', client: 'test' })
})
after(async () => {
  await reviewer[Symbol.asyncDispose]()
  await agent[Symbol.asyncDispose]()
  rmSync(folder, { recursive: true })
})

async function serve(...rest: readonly string[]) {
  const server = startMyelin(['a2a', 'serve', ...rest, '--port', '0', '--home', home])
  const line = await server.line(/^listening:/)
  const url = line.replace('listening: ', '').replace('/.well-known/agent-card.json', '').trim()
  return { url, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() }
}

const ownHeader = () => ({
  authorization: `Bearer ${readFileSync(join(home, 'myelin-a2a-token'), 'utf8').trim()}`,
})

async function post(url: string, text: string, headers: object = ownHeader(), contextId = '') {
  const message = { messageId: text, contextId, role: 'ROLE_USER', parts: [{ text }] }
  const response = await fetch(`${url}/message:send`, {
    method: 'POST',
    headers: { 'a2a-version': '1.0', 'content-type': 'application/json', ...headers },
    body: JSON.stringify({ message }),
  })
  // biome-ignore lint/suspicious/noExplicitAny: the asserts check what is in it.
  return { status: response.status, body: (await response.json()) as any }
}

/** Answers the next letter, and returns it as its reader sees it. */
async function answerNext(text: string): Promise<string> {
  const { letters } = await reviewer.wait({ waitMs: 20_000 })
  const [letter] = await reviewer.read(letters.map(({ id }) => id))
  await reviewer.send({ to: '', replyTo: letter?.id, text })
  return letter?.framed ?? ''
}

test('an assistant answers an A2A client, and the task outlives the server', async () => {
  let id = ''
  {
    await using server = await serve('reviewer')
    const asked = post(server.url, 'Please review a.ts')
    assert.match(await answerNext('Two nits.'), /a2a-local@laptop .*\n\| Please review a\.ts$/)
    const { task } = (await asked).body
    assert.equal(task.artifacts[0].parts[0].text, 'Two nits.')
    id = task.id
  }
  await using server = await serve('reviewer')
  const headers = { 'a2a-version': '1.0', ...ownHeader() }
  for (const path of ['', '/reviewer']) {
    const response = await fetch(`${server.url}${path}/tasks/${id}`, { headers })
    // Each agent has its own tasks.
    assert.equal(response.status, path === '' ? 200 : 404)
  }
})

test('a peer answers requests that come by A2A', async () => {
  await using server = await serve('--peer', 'nobody')
  const { task } = (await post(server.url, 'hello')).body
  assert.equal(task.status.state, 'TASK_STATE_FAILED')
  assert.match(task.status.message.parts[0].text, /nobody/)
})

test('the values of a handler that streams are the parts of one artifact', async () => {
  await using carol = await createAgent({ name: 'carol' })
  await carol.join((await runMyelin(['invite', ...words])).stdout.trim())
  async function* count() {
    for (let at = 0; at < 3; at += 1) yield Buffer.from(`${at}`)
  }
  carol.handle('data', ({ payload }) => (`${Buffer.from(payload)}` === 'count' ? count() : payload))
  await using server = await serve('--peer', 'carol')
  for (const [text, expected] of [
    ['count', ['0', '1', '2']],
    ['plain', ['plain']],
  ] as const) {
    const { status, artifacts } = (await post(server.url, text)).body.task
    const [{ name, parts }] = artifacts
    const texts = parts.map((part: { text: string }) => part.text)
    assert.deepEqual([status.state, name, texts], ['TASK_STATE_COMPLETED', 'answer', expected])
  }
})

test('cancelling the task of a peer aborts its handler', async () => {
  await using bob = await createAgent({ name: 'bob' })
  await bob.join((await runMyelin(['invite', ...words])).stdout.trim())
  let signal: AbortSignal | undefined
  bob.handle('data', async (request) => {
    signal = request.signal
    await once(request.signal, 'abort')
  })
  await using server = await serve('--peer', 'bob')
  const asked = post(server.url, 'Think')
  await eventually(() => signal !== undefined)
  const headers = { 'a2a-version': '1.0', 'content-type': 'application/json', ...ownHeader() }
  const listed = await (await fetch(`${server.url}/tasks`, { headers })).json()
  const [task] = (listed as { tasks: { id: string }[] }).tasks
  await fetch(`${server.url}/tasks/${task?.id}:cancel`, { method: 'POST', headers, body: '{}' })
  assert.equal((await asked).body.task.status.state, 'TASK_STATE_CANCELED')
  await eventually(() => signal?.aborted === true)
})

test('with --history, peers and queues get the conversation of the client that has written', async () => {
  await using dave = await createAgent({ name: 'dave' })
  await dave.join((await runMyelin(['invite', '--role', 'member', ...words])).stdout.trim(), {
    roles: ['member'],
  })
  const answer = ({ conversation, messages }: A2aConversation) =>
    `${conversation}: ${messages.map(({ content }) => content).join()}`
  dave.handle('data', ({ payload }) => Buffer.from(answer(JSON.parse(`${Buffer.from(payload)}`))))
  dave.jobs.work<A2aConversation>('chat', ({ input }) => answer(input), { at: 'laptop' })
  const token = (await runMyelin(['a2a', 'token', 'eve', '--home', home])).stdout.trim()
  await using server = await serve('--peer', 'dave', '--queue', 'chat', '--history')
  for (const name of ['dave', 'chat']) {
    const say = async (text: string, headers = ownHeader()) =>
      (await post(`${server.url}/${name}`, text, headers, 'c')).body.task.artifacts[0].parts[0].text
    assert.equal(await say('a'), 'local/c: a')
    assert.equal(await say('x', { authorization: `Bearer ${token}` }), 'eve/c: x')
    assert.equal(await say('b'), 'local/c: a,local/c: a,b')
  }
  const found = await dave.jobs.list({ at: 'laptop', labels: { 'a2a-conversation': 'local/c' } })
  assert.equal(found.length, 2)
})

test('each card can have a description of its own', async () => {
  const queues = ['--queue', 'shop/orders', '--queue', 'other']
  await using server = await serve(...queues, '--description', 'shop/orders=Finds a=b.')
  const textsOf = async (name: string) => {
    const response = await fetch(`${server.url}/${name}/.well-known/agent-card.json`)
    const { description, skills } = (await response.json()) as AgentCard
    return [description, skills[0]?.description]
  }
  assert.deepEqual(await textsOf('shop:orders'), ['Finds a=b.', 'Finds a=b.'])
  assert.match(`${await textsOf('other')}`, /^The queue other/)
  const wrong = await runMyelin([
    'a2a',
    'serve',
    'human',
    '--description',
    'Helps.',
    '--home',
    home,
  ])
  assert.deepEqual([wrong.code, /NAME=TEXT.*human/.test(wrong.stderr)], [2, true])
})

test('the agent tells what became of a letter, however many were sent after it', async () => {
  const { id } = await reviewer.send({ to: 'human', text: 'first' })
  for (let count = 0; count < 10; count += 1) await reviewer.send({ to: 'human', text: `${count}` })
  const { sent } = await reviewer.status({ sent: [id, '0'.repeat(32)] })
  assert.deepEqual(
    sent.map((letter) => letter.id),
    [id],
  )
})

test('a server that others can reach needs TLS', async () => {
  const run = (...rest: string[]) =>
    runMyelin(['a2a', 'serve', 'reviewer', '--port', '0', '--home', home, ...rest])
  const open = await run('--host', '0.0.0.0')
  assert.deepEqual([open.code, /clients need TLS/.test(open.stderr)], [2, true])
  const nothing = await runMyelin(['a2a', 'serve', '--home', home])
  assert.deepEqual([nothing.code, /name an assistant or a peer/.test(nothing.stderr)], [2, true])
})

test('other users of the machine are refused, and the token of its owner ends with the server', async () => {
  const file = join(home, 'myelin-a2a-token')
  let earlier = {}
  for (const _ of [1, 2]) {
    await using server = await serve('reviewer')
    assert.equal((await post(server.url, 'x', earlier)).status, 401)
    assert.equal(statSync(file).mode & 0o077, 0)
    earlier = ownHeader()
  }
})

test("a client's token is valid until it is revoked", async () => {
  await using server = await serve('reviewer')
  const token = async (...rest: string[]) =>
    (await runMyelin(['a2a', 'token', 'planner', ...rest, '--home', home])).stdout.trim()
  const authorization = `Bearer ${await token()}`
  const asked = post(server.url, 'Plan it', { authorization })
  assert.match(await answerNext('Planned.'), /a2a-planner@laptop/)
  assert.equal((await asked).status, 200)
  await token('--revoke')
  for (const headers of [{ authorization }, {}])
    assert.equal((await post(server.url, 'x', headers)).status, 401)
})

test('tasks that have ended are cleaned, and a restore leaves no token valid', async () => {
  const clean = () => runMyelin(['a2a', 'clean', '--json', '--home', home])
  assert.ok(JSON.parse((await clean()).stdout).tasks > 0)
  assert.equal(JSON.parse((await clean()).stdout).tasks, 0)
  await runMyelin(['a2a', 'token', 'late', '--home', home])
  const [from, again] = [join(folder, 'saved'), join(folder, 'again')]
  await saveFolder({ folder: home, target: from })
  assert.match((await restoreFolder({ from, folder: again })).todo.join(), /myelin a2a token/)
  assert.equal(readFileSync(join(again, 'a2a-tokens.json'), 'utf8'), '{}')
})
