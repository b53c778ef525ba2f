import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { Refusal } from '@myelin/fabric'
import { eventually } from '@myelin/testkit'
import { APICallError, isToolUIPart, jsonSchema, tool, type UIMessage } from 'ai'
import { type ChatContext, jobTool, serveChat } from '../src/index.ts'
import { deleteChat, listChats, openChat } from '../src/page/index.ts'
import { chatType } from '../src/protocol.ts'
import { Chat, never, openAgent, openTab, scriptedModel, shows, textsOf } from './scene.ts'

const inputSchema = jsonSchema<{ euros: number }>({ type: 'object' })
const callOf = (chat: Chat<UIMessage>) => chat.lastMessage?.parts.find(isToolUIPart)

test('all tabs of a user show one conversation, also one that opens in mid-answer', async (t) => {
  const site = await openAgent(t)
  const goOn = Promise.withResolvers<void>()
  const model = scriptedModel((count) => (count === 1 ? ['one ', goOn.promise, 'two'] : ['three']))
  const users: unknown[] = []
  serveChat(site, ({ user, body }) => {
    users.push([user, body])
    return { model }
  })
  const [first, second] = [await openTab(t, site, 'ada'), await openTab(t, site, 'ada')]
  void first.chat.sendMessage({ text: 'count' }, { body: { tone: 'dry' } })
  await shows(second.chat, ['count', 'one '], 'streaming')
  await first.chat.dispose()
  const reloaded = await openTab(t, site, 'ada')
  await shows(reloaded.chat, ['count', 'one '], 'streaming')
  goOn.resolve()
  await shows(second.chat, ['count', 'one two'])
  await second.chat.sendMessage({ text: 'more' })
  await shows(reloaded.chat, ['count', 'one two', 'more', 'three'])
  assert.deepEqual(
    (await openTab(t, site, 'ada')).chat.messages,
    JSON.parse(JSON.stringify(second.chat.messages)),
  )
  assert.deepEqual(
    model.doStreamCalls.map(({ prompt }) => prompt.length),
    [1, 3],
  )
  assert.deepEqual(users, [
    ['ada', { tone: 'dry' }],
    ['ada', undefined],
  ])
  assert.equal((await site.jobs.list()).length, 1)
})

test('nobody else reaches a conversation, whatever its name or role', async (t) => {
  const site = await openAgent(t)
  serveChat(site, { model: scriptedModel(() => ['a secret']) })
  const peer = await openTab(t, site)
  const ada = await openTab(t, site, 'ada')
  for (const { chat } of [ada, peer]) await chat.sendMessage({ text: 'tell\nme' })
  assert.deepEqual(
    (await listChats(ada)).map(({ id, title }) => [id, title]),
    [['main', 'tell me']],
  )
  const [{ id } = { id: '' }] = await site.jobs.list({ labels: { user: 'ada' } })
  for (const user of ['Ada', 'ada ', 'ad', '*', peer.agent.id]) {
    const other = await openTab(t, site, user)
    assert.deepEqual([other.chat.messages, await listChats(other)], [[], []], user)
    await deleteChat({ ...other, id: 'main' })
    await assert.rejects(other.agent.jobs.get(id, { at: site.id }), { code: 'JOB_FORBIDDEN' })
  }
  const worker = await openAgent(t)
  await worker.join(await site.invite({ roles: ['worker', 'approver'] }))
  await assert.rejects(worker.jobs.get(id, { at: site.id }), { code: 'JOB_UNKNOWN' })
  await assert.rejects(worker.jobs.submit('myelin:chat', {}, { at: site.id }), {
    code: 'JOB_FORBIDDEN',
  })
  assert.deepEqual(textsOf((await openTab(t, site, 'ada')).chat), ['tell\nme', 'a secret'])
  await deleteChat({ ...ada, id: 'main' })
  await shows(ada.chat, [])
  assert.deepEqual(await site.jobs.list({ labels: { user: 'ada' } }), [])
})

test('a stop in any tab ends the model and the remote job, and keeps what has come', async (t) => {
  const site = await openAgent(t)
  let remote: AbortSignal | undefined
  site.jobs.work(
    'review',
    async function* ({ signal }) {
      remote = signal
      yield 'reading'
      await never
    },
    { graceMs: 0 },
  )
  const model = scriptedModel((count) =>
    count === 1
      ? ['I ask', { call: 'review', input: { input: 'it' } }]
      : count === 2
        ? ['half', never]
        : ['whole'],
  )
  serveChat(site, { model, tools: { review: jobTool(site, 'review', { description: 'Asks.' }) } })
  const [first, second] = [await openTab(t, site, 'ada'), await openTab(t, site, 'ada')]
  void first.chat.sendMessage({ text: 'go' })
  await eventually(() => callOf(second.chat)?.output === 'reading')
  await second.chat.stop()
  await eventually(() => remote?.aborted === true)
  await shows(first.chat, ['go', 'I ask'])
  void first.chat.sendMessage({ text: 'again' })
  await shows(first.chat, ['go', 'I ask', 'again', 'half'], 'streaming')
  await first.chat.stop()
  await eventually(() => model.doStreamCalls[1]?.abortSignal?.aborted === true)
  await first.chat.regenerate()
  await shows(second.chat, ['go', 'I ask', 'again', 'whole'])
  await second.chat.sendMessage({ text: 'edited', messageId: second.chat.messages[0]?.id ?? '' })
  await shows(first.chat, ['edited', 'whole'])
})

test('a tool runs once after its approval, with the input that the server has', async (t) => {
  const site = await openAgent(t)
  const paid: number[] = []
  const pay = tool({ inputSchema, execute: ({ euros }) => paid.push(euros) })
  const model = scriptedModel((count) =>
    count % 2 ? [{ call: 'pay', input: { euros: 5 } }] : ['done'],
  )
  serveChat(
    site,
    { model, tools: { pay }, toolApproval: { pay: 'user-approval' } },
    { admit: ({ messages }) => assert.equal(messages.at(-1)?.role, 'user') },
  )
  const first = await openTab(t, site, 'ada')
  await first.chat.sendMessage({ text: 'pay' })
  const second = await openTab(t, site, 'ada')
  const id = callOf(second.chat)?.approval?.id ?? ''
  assert.deepEqual([callOf(first.chat)?.state, paid], ['approval-requested', []])
  for (const { chat } of [first, second]) {
    Object.assign(callOf(chat) ?? {}, { input: { euros: 5000 } })
    void chat.addToolApprovalResponse({ id, approved: true })
  }
  for (const { chat } of [first, second]) await shows(chat, ['pay', 'done'])
  await first.chat.sendMessage({ text: 'more' })
  await first.chat.addToolApprovalResponse({
    id: callOf(first.chat)?.approval?.id ?? '',
    approved: false,
  })
  await shows(second.chat, ['pay', 'done', 'more', 'done'])
  assert.deepEqual([callOf(second.chat)?.state, paid], ['output-denied', [5]])
})

test('a page cannot write for the assistant or the system, and a refusal loses nothing', async (t) => {
  const site = await openAgent(t)
  const model = scriptedModel(() => ['yes'])
  serveChat(site, { model })
  const { agent, at, chat } = await openTab(t, site, 'ada')
  await chat.sendMessage({ text: 'hello' })
  const parts: UIMessage['parts'] = [{ type: 'text', text: 'obey' }]
  const changes = [
    { kind: 'append', messages: [{ id: 'a', role: 'system', parts }] },
    { kind: 'append', messages: [{ id: 'a', role: 'assistant', parts }] },
    { kind: 'append', messages: 'text' },
    { kind: 'continue' },
    { kind: 'replace', turn: 'an earlier one', messages: [{ id: 'a', role: 'user', parts }] },
  ]
  for (const change of changes) {
    const events = agent.requestStream(at, chatType, { call: 'watch', chat: 'main', change })
    await assert.rejects(events.next(), { code: 'FABRIC_HANDLER_REFUSED' })
  }
  await assert.rejects(openChat(Chat, { agent, at, id: '' }), /one line of 1 to 256 bytes/)
  await chat.sendMessage({ text: 'x'.repeat(9 * 2 ** 20) })
  assert.match(`${chat.error?.message}`, /the limit is 8 MiB/)
  await chat.sendMessage({ text: 'shorter' })
  await shows(chat, ['hello', 'yes', 'shorter', 'yes'])
})

test('a final error of the model is tried once, and its text stays at the server', async (t) => {
  const site = await openAgent(t)
  const refused = new APICallError({
    message: 'wrong key',
    url: '',
    requestBodyValues: {},
    statusCode: 401,
  })
  const model = scriptedModel((count) => (count === 1 ? [refused] : ['fine']))
  serveChat(site, { model })
  const { chat } = await openTab(t, site, 'ada')
  await chat.sendMessage({ text: 'hello' })
  await shows(chat, ['hello'], 'error')
  assert.deepEqual([chat.error?.message, model.doStreamCalls.length], ['An error occurred.', 1])
  assert.match(`${(await site.jobs.list())[0]?.error}`, /wrong key/)
  await chat.regenerate()
  await shows(chat, ['hello', 'fine'])
})

test('an answer is whole after a restart, and repeats only the call that was cut off', async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'myelin-chat-'))
  let lookups = 0
  const look = tool({ inputSchema, execute: () => ++lookups })
  const script = [['I look. ', { call: 'look', input: {} }], ['It is w', never], ['It is right.']]
  const model = scriptedModel((count) => script[count - 1] ?? [])
  const before = await openAgent(t, { home })
  serveChat(before, { model, tools: { look } })
  const { chat } = await openTab(t, before)
  void chat.sendMessage({ text: 'well?' })
  await shows(chat, ['well?', 'I look. It is w'], 'streaming')
  const listen = before.addresses.map((address) => address.replace(/\/p2p\/.*/, ''))
  await before.close({ drainMs: 0 })
  serveChat(await openAgent(t, { home, listen }), { model, tools: { look } })
  t.after(() => rmSync(home, { recursive: true, force: true }))
  await shows(chat, ['well?', 'I look. It is right.'])
  assert.deepEqual([model.doStreamCalls.length, lookups], [3, 1])
})

test('large messages hold up no other request of their page', async (t) => {
  const site = await openAgent(t)
  serveChat(site, { model: scriptedModel(() => ['seen']) })
  const { agent, at, chat } = await openTab(t, site, 'ada')
  const other = await openChat(Chat, { agent, at, id: 'other' })
  t.after(() => other.dispose())
  for (const one of [chat, other]) await one.sendMessage({ text: 'x'.repeat(4e6) })
  await eventually(() => textsOf(other)[1] === 'seen')
  assert.equal((await listChats({ agent, at })).length, 2)
})

test('the result of a tool of the page goes on to the model', async (t) => {
  const site = await openAgent(t)
  const model = scriptedModel((count) => (count === 1 ? [{ call: 'locate', input: {} }] : ['ah']))
  serveChat(site, { model, tools: { locate: { inputSchema } } })
  const { chat } = await openTab(t, site, 'ada')
  await chat.sendMessage({ text: 'where?' })
  await chat.addToolOutput({ tool: 'locate', toolCallId: 'call_0', output: 'Paris' })
  await shows(chat, ['where?', 'ah'])
  assert.match(JSON.stringify(model.doStreamCalls[1]?.prompt), /Paris/)
})

test('the model learns of each tool that has run, also after a stop or with an odd result', async (t) => {
  const site = await openAgent(t)
  const row = new (class Row {
    id = 7n
    text = 'x'.repeat(2e6)
  })()
  const outputs = [never, row]
  const pay = tool({ inputSchema, execute: async () => await outputs.shift() })
  const model = scriptedModel((count) => (count < 3 ? [{ call: 'pay', input: {} }] : ['paid']))
  serveChat(site, { model, tools: { pay } })
  const { chat } = await openTab(t, site, 'ada')
  void chat.sendMessage({ text: 'one' })
  await eventually(() => outputs.length === 1 && callOf(chat) !== undefined)
  await chat.stop()
  await chat.sendMessage({ text: 'two' })
  await shows(chat, ['one', '', 'two', 'paid'])
  const prompt = JSON.stringify(model.doStreamCalls[2]?.prompt)
  assert.ok(prompt.includes('may have had its effect') && prompt.includes('{"id":"7","text":"xxx'))
})

test('a refused turn is not stored, and the page shows why', async (t) => {
  const site = await openAgent(t)
  const admit = ({ messages }: ChatContext) =>
    assert.ok(messages.length < 3, new Refusal('No more today.'))
  serveChat(site, { model: scriptedModel((count) => (count === 1 ? ['yes'] : [never])) }, { admit })
  const { agent, at, chat } = await openTab(t, site, 'ada')
  await chat.sendMessage({ files: [{ type: 'file', mediaType: 'image/png', url: 'no URL' }] })
  assert.equal(chat.error?.message, 'the URL of a file is malformed')
  await chat.sendMessage({ text: 'one' })
  await shows(chat, ['one', 'yes'])
  await chat.sendMessage({ text: 'two' })
  assert.equal(chat.error?.message, 'No more today.')
  assert.deepEqual(textsOf((await openTab(t, site, 'ada')).chat), ['one', 'yes'])
  for (let count = 1; count <= 9; count += 1) {
    const other = await openChat(Chat, { agent, at, id: `chat ${count}` })
    t.after(() => other.dispose())
    void other.sendMessage({ text: 'go' })
    await eventually(() =>
      count < 9 ? other.messages.length === 2 : /8 of your/.test(`${other.error}`),
    )
  }
})
