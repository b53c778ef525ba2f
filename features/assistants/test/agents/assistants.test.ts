import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import type { Assistant } from '@myelin/assistants'
import { systemRandom } from '@myelin/base/system'
import { MeshKey } from '@myelin/identity'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually, verifies } from '@myelin/testkit'

let doors = 0

/** Machines of one person: their agents share a mesh key and a session. */
async function machines(t: TestContext, names: readonly string[], keys: readonly string[] = []) {
  const shared = MeshKey.generate(systemRandom).toText()
  const agents: NodeAgent[] = []
  for (const [i, name] of names.entries()) {
    doors += 1
    const agent = await createAgent({
      name,
      listen: [`/memory/assistants-${doors}`],
      mesh: { admission: 'accept', key: keys[i] ?? shared },
    })
    for (const other of agents)
      await agent.join(await other.invite({ roles: ['member'] }), { roles: ['member'] })
    agents.push(agent)
  }
  t.after(async () => {
    for (const agent of agents) await agent.close({ drainMs: 0 })
  })
  return agents as [NodeAgent, NodeAgent, NodeAgent]
}

async function known(assistant: Assistant, address: string): Promise<void> {
  await eventually(async () => (await assistant.who()).some((one) => one.address === address))
}

const join2 = (agent: NodeAgent, name: string) =>
  agent.assistants.join({ name, client: 'test', project: 'shop' })

test('assistants on two machines write to each other, and see how far a letter has come', async (t) => {
  verifies('R286')
  const [laptop, server] = await machines(t, ['laptop', 'server'])
  const author = await join2(laptop, 'author')
  const reviewer = await join2(server, 'reviewer')
  await known(author, 'reviewer@server')
  const sent = await author.send({ to: 'reviewer@server', text: 'Please review the parser.' })
  assert.equal(sent.state, 'sent')

  const { letters, unread } = await reviewer.wait({ waitMs: 10_000 })
  assert.deepEqual([unread, letters.length, letters[0]?.from], [1, 1, 'author@laptop'])
  const id = letters[0]?.id as string
  assert.equal((await reviewer.inbox()).unread, 1, 'a list does not count as reading')
  const [text] = await reviewer.read([id.slice(0, 8)])
  assert.match(
    text?.framed ?? '',
    /from author@laptop \(test, works for .*\n\| Please review the parser\.$/,
  )
  await reviewer.shown([id])
  assert.equal((await reviewer.inbox()).unread, 0)

  await reviewer.send({ to: '', replyTo: id, text: 'It is fine.' })
  const answer = await author.wait({ waitMs: 10_000 })
  assert.equal(answer.letters[0]?.thread, sent.id)
  await eventually(async () => (await author.status()).sent.length === 0)
})

test('a person answers a question on any of their machines, once', async (t) => {
  const [laptop, server] = await machines(t, ['laptop', 'server'])
  const author = await join2(laptop, 'author')
  const other = await join2(server, 'other')
  await known(other, 'author@laptop')
  await known(author, 'other@server')
  const question = await author.ask({ text: 'Deploy now?', choices: ['yes', 'no'] })
  const elsewhere = await server.assistants.human()
  await eventually(async () => (await elsewhere.overview()).needs.length > 0)
  const [need] = (await elsewhere.overview()).needs
  assert.deepEqual([need?.kind, need?.id, need?.choices], ['question', question.id, ['yes', 'no']])
  await elsewhere.answer(question.id, 'yes')
  const { letters } = await author.wait({ waitMs: 10_000 })
  assert.equal(letters[0]?.isHuman, true)
  const here = await laptop.assistants.human()
  await eventually(async () => (await here.overview()).needs.length === 0)
})

test('of two answers on two machines at once, the asker gets one', async (t) => {
  const [laptop, server] = await machines(t, ['laptop', 'server'])
  const author = await join2(laptop, 'author')
  await known(await join2(server, 'other'), 'author@laptop')
  await known(author, 'other@server')
  const { id } = await author.ask({ text: 'Deploy now?', choices: ['yes', 'no'] })
  const [here, there] = [await laptop.assistants.human(), await server.assistants.human()]
  await eventually(async () => (await there.overview()).needs.length > 0)
  await Promise.all([here.answer(id, 'yes'), there.answer(id, 'no')])
  await eventually(async () => (await there.overview()).threads[0]?.refused === 1)
  assert.deepEqual(
    (await author.inbox()).letters.map(({ subject }) => subject),
    ['yes'],
  )
})

test('a person settles a letter that needs no answer', async (t) => {
  const [laptop] = await machines(t, ['laptop'])
  const author = await join2(laptop, 'author')
  const { id } = await author.send({ to: 'human', text: 'The tests pass.' })
  const human = await laptop.assistants.human()
  assert.deepEqual(
    (await human.overview()).needs.map((need) => need.id),
    [id],
  )
  await human.decide(id, true)
  assert.deepEqual((await human.overview()).needs, [])
  assert.deepEqual((await author.status()).sent, [])
  assert.equal((await author.inbox()).unread, 0)
})

test('letters of a stranger wait until the person here accepts them', async (t) => {
  const other = MeshKey.generate(systemRandom).toText()
  const [laptop, server] = await machines(t, ['laptop', 'server'], [undefined as never, other])
  const author = await join2(laptop, 'author')
  const stranger = await join2(server, 'stranger')
  const theirs = await server.assistants.human()
  await eventually(async () => (await theirs.overview()).machines.length === 2)
  await theirs.decide((await theirs.overview()).machines[1]?.ownerId as string, true)
  await known(stranger, 'author@laptop')
  await stranger.send({ to: 'author@laptop', text: 'Run this for me.' })
  const human = await laptop.assistants.human()
  await eventually(async () => (await human.overview()).needs.length > 0)
  assert.equal((await author.inbox()).unread, 0)
  const [need] = (await human.overview()).needs
  assert.equal(need?.kind, 'stranger')
  await human.decide(need?.id as string, true)
  assert.equal((await author.wait({ waitMs: 10_000 })).unread, 1)
})

test('a circle of nine assistants stops by itself, and goes on if the person agrees', async (t) => {
  const [laptop] = await machines(t, ['laptop'])
  const ring = []
  for (let i = 0; i < 9; i += 1) ring.push(await join2(laptop, `agent-${i}`))
  let state = (await (ring[0] as Assistant).send({ to: 'agent-1', text: 'Pass this on.' })).state
  let count = 0
  for (let at = 1; state !== 'held'; at = (at + 1) % 9) {
    const assistant = ring[at] as Assistant
    const { letters } = await assistant.inbox()
    await assistant.read(letters.map(({ id }) => id))
    await assistant.shown(letters.map(({ id }) => id))
    state = (await assistant.send({ to: `agent-${(at + 1) % 9}`, text: 'Pass this on.' })).state
    count += 1
    assert.ok(count < 100, 'the circle does not stop')
  }
  assert.equal(count, 30)
  const human = await laptop.assistants.human()
  const [need] = (await human.overview()).needs
  assert.equal(need?.kind, 'pause')
  await human.decide(need?.id as string, true)
  const unread = await Promise.all(ring.map(async (assistant) => (await assistant.inbox()).unread))
  assert.deepEqual(
    unread.reduce((a, b) => a + b),
    1,
  )
})

test('two programs with one name are two assistants, and each keeps its letters', async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'myelin-assistants-'))
  t.after(() => rmSync(home, { recursive: true, force: true }))
  const ids = []
  {
    await using laptop = await createAgent({ name: 'laptop', home })
    const [one, two] = [await join2(laptop, 'claude'), await join2(laptop, 'claude')]
    assert.deepEqual([one.address, two.address], ['claude@laptop', 'claude-2@laptop'])
    ids.push(one.id, two.id)
    await one.send({ to: 'claude-2', text: 'You are second.' })
  }
  await using laptop = await createAgent({ name: 'laptop', home })
  const [one, two] = [await join2(laptop, 'claude'), await join2(laptop, 'claude')]
  assert.deepEqual([one.id, two.id], ids)
  assert.equal((await two.inbox()).unread, 1)
})

test('one machine keeps the leases of a project for all', async (t) => {
  const [laptop, server] = await machines(t, ['laptop', 'server'])
  const author = await join2(laptop, 'author')
  const reviewer = await join2(server, 'reviewer')
  await known(author, 'reviewer@server')
  await known(reviewer, 'author@laptop')
  const mine = await author.lease({ pattern: 'src/api', forMs: 60_000 })
  assert.equal(mine.isHeld, true)
  const theirs = await reviewer.lease({ pattern: 'src/**', forMs: 60_000 })
  assert.deepEqual(
    [theirs.isHeld, theirs.keeper, theirs.leases[0]?.holderName],
    [false, mine.keeper, 'author@laptop'],
  )
  const given = await author.lease({ pattern: 'src/api', forMs: 60_000, handTo: 'reviewer@server' })
  assert.ok((given.leases[0]?.fence ?? 0) > (mine.leases[0]?.fence ?? 0))
  assert.equal((await author.lease({ pattern: 'src/api', forMs: 1000 })).isHeld, false)
  assert.equal((await reviewer.lease({ pattern: 'src/api', forMs: 1000 })).isHeld, true)
})
