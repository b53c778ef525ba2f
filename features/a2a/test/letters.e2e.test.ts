// A2A clients that write letters, with a desk that this test answers from.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { LetterWorkers, type OfferedAgent } from '@myelin/a2a'
import type { Assistant, LetterDraft, LetterLine, LetterState } from '@myelin/assistants'
import { silentLogger } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { eventually } from '@myelin/testkit'
import {
  card,
  clientsOf,
  type Json,
  meets,
  message,
  openWorld,
  type TestClient,
} from './a2a-world.ts'

/** Keeps what was written, and hands over the answers of the test once. */
class TestDesk {
  readonly written: (LetterDraft & { readonly id: string; readonly thread: string })[] = []
  readonly done: string[] = []
  state: LetterState = 'stored'
  /** What became of letters after they were sent. */
  readonly fates = new Map<string, LetterState>()
  #threads = new Map<string, string>()
  #texts = new Map<string, string>()
  #waiting: LetterLine[] = []
  #news = Promise.withResolvers<void>()

  /** Answers the last letter by default, and none for null. */
  answer(
    text: string,
    asked: { id: string; thread: string } | null = this.written.at(-1) ?? null,
    from = 'reviewer@laptop',
  ): string {
    const id = `answer-${this.#texts.size}`
    const thread = asked?.thread ?? id
    this.#texts.set(id, text)
    this.#threads.set(id, thread)
    const line = { from, isHuman: false, subject: text, sentMs: 0, cursor: 0, isQuestion: false }
    this.#waiting.push({ ...line, id, thread, ...(asked && { replyTo: asked.id }) })
    this.#news.resolve()
    return id
  }

  readonly desk = {
    send: async (draft: LetterDraft) => {
      const id = draft.id ?? ''
      const thread = this.#threads.get(draft.replyTo ?? '') ?? id
      this.written.push({ ...draft, id, thread })
      const note = this.state === 'stored' ? {} : { note: 'the person there has to agree' }
      return { id, to: `${draft.to}@laptop`, state: this.state, ...note }
    },
    wait: async ({ signal }: { signal?: AbortSignal }) => {
      const stopped = new Promise<never>((_resolve, reject) =>
        signal?.addEventListener('abort', () => reject(signal.reason)),
      )
      stopped.catch(() => {})
      while (this.#waiting.length === 0) {
        this.#news = Promise.withResolvers()
        await Promise.race([this.#news.promise, stopped])
      }
      return { letters: this.#waiting.splice(0), unread: 0 }
    },
    read: async ([id = '']: readonly string[]) => [{ text: this.#texts.get(id) }],
    shown: async () => {},
    status: async ({ done = [], sent = [] }: Parameters<Assistant['status']>[0] = {}) => {
      this.done.push(...done)
      return {
        sent: sent.map((id) => ({ id, state: this.fates.get(id) ?? this.state, note: 'why' })),
      }
    },
  } as unknown as Assistant
}

async function openOffice(desk: TestDesk, home?: string) {
  const workers = new LetterWorkers({ desk: async () => desk.desk, clock, logger: silentLogger })
  const agents: OfferedAgent[] = [{ path: '', card, worker: workers.worker('reviewer') }]
  const world = await openWorld({ agents, begin: (book) => workers.begin(book), home })
  const close = async () => {
    workers[Symbol.dispose]()
    await world[Symbol.asyncDispose]()
  }
  return { clients: clientsOf(world.url), [Symbol.asyncDispose]: close }
}

const later = { configuration: { returnImmediately: true } }

test('a message becomes a letter, and the answer the result', async () => {
  const desk = new TestDesk()
  await using workers = await openOffice(desk)
  for (const { call } of workers.clients) {
    const count = desk.written.length
    const asked = call('SendMessage', message('Please review a.ts'))
    await eventually(() => desk.written.length > count)
    assert.deepEqual(desk.written.at(-1)?.to, 'reviewer')
    assert.equal(desk.written.at(-1)?.text, 'Please review a.ts')
    desk.answer('Two nits.')
    const { task } = (await asked).result
    assert.equal(task.status.state, 'TASK_STATE_COMPLETED')
    assert.equal(task.artifacts[0].parts[0].text, 'Two nits.')
    // The next message of the conversation answers the last letter.
    await call('SendMessage', { ...message('Thanks', { contextId: task.contextId }), ...later })
    await eventually(() => desk.written.at(-1)?.text === 'Thanks')
    assert.equal(desk.written.at(-1)?.replyTo, desk.done.at(-1))
  }
})

/** Opens a task, and waits for its letter. */
async function ask(desk: TestDesk, client: TestClient, text: string, more = {}) {
  const { task } = (await client.call('SendMessage', { ...message(text, more), ...later })).result
  await eventually(() => desk.written.some((one) => one.text === text))
  return { id: task.id as string, letter: desk.written.find((one) => one.text === text) ?? null }
}

async function resultOf(client: TestClient, id: string): Promise<string | undefined> {
  return (await client.call('GetTask', { id })).result.artifacts?.[0].parts[0].text
}

test('tasks of one context get their own answers, also after a restart', async () => {
  await using opened = new AsyncDisposableStack()
  const home = mkdtempSync(join(tmpdir(), 'myelin-a2a-'))
  opened.defer(() => rmSync(home, { recursive: true }))
  const desk = new TestDesk()
  const asked = []
  {
    await using workers = await openOffice(desk, home)
    const [client] = workers.clients as [TestClient]
    await ask(desk, client, 'Hello', { contextId: 'c' })
    desk.answer('Ready.')
    await eventually(() => desk.done.length === 1)
    for (const name of ['a', 'b', 'c'])
      asked.push(await ask(desk, client, name, { contextId: 'c' }))
  }
  for (const at of [1, 0, 2]) desk.answer(`for ${at}`, asked[at]?.letter)
  await using workers = await openOffice(desk, home)
  await eventually(() => desk.done.length === 4)
  const results = asked.map(({ id }) => resultOf(workers.clients[0] as TestClient, id))
  assert.deepEqual(await Promise.all(results), ['for 0', 'for 1', 'for 2'])
})

test('the author of an answer that reaches no task is told so', async () => {
  const desk = new TestDesk()
  await using workers = await openOffice(desk)
  const [client] = workers.clients as [TestClient]
  const open = await ask(desk, client, 'open', { contextId: 'c' })
  const cancelled = await ask(desk, client, 'cancelled', { contextId: 'c' })
  const ended = await ask(desk, client, 'ended', { contextId: 'c' })
  await client.call('CancelTask', { id: cancelled.id })
  const first = desk.answer('Yes.', ended.letter)
  desk.answer('No.', ended.letter)
  desk.answer('No.', cancelled.letter)
  desk.answer('No.', null)
  desk.answer('No.', open.letter, 'reviewer@elsewhere')
  await eventually(() => desk.written.length === 7)
  const notices = desk.written.slice(3)
  assert.deepEqual(
    notices.map(({ to, text }) => `${to}: ${/client: ([^.]*)/.exec(text)?.[1]}`),
    [
      'reviewer@laptop: its task has ended',
      'reviewer@laptop: its task was cancelled',
      'reviewer@laptop: it answers no letter of a task',
      'reviewer@elsewhere: the task was given to another assistant',
    ],
  )
  desk.answer('Sorry.', notices[0])
  const last = desk.answer('Right.', open.letter)
  await eventually(() => desk.done.length === 2)
  assert.deepEqual([desk.done, desk.written.length], [[first, last], 7])
  const results = [open, cancelled, ended].map(({ id }) => resultOf(client, id))
  assert.deepEqual(await Promise.all(results), ['Right.', undefined, 'Yes.'])
})

test('an answer without reply_to counts if it can mean only one task', async () => {
  const desk = new TestDesk()
  await using workers = await openOffice(desk)
  const [client] = workers.clients as [TestClient]
  const [a, b] = [await ask(desk, client, 'a'), await ask(desk, client, 'b')]
  desk.answer('For either.', null)
  desk.answer('For a.', a.letter)
  desk.answer('Of another.', null, 'reviewer@elsewhere')
  desk.answer('For b.', null)
  await eventually(() => desk.done.length === 2)
  const results = await Promise.all([a, b].map(({ id }) => resultOf(client, id)))
  assert.deepEqual(results, ['For a.', 'For b.'])
})

test('a letter that is allowed or refused later moves its task on, also after a restart', async () => {
  await using opened = new AsyncDisposableStack()
  const home = mkdtempSync(join(tmpdir(), 'myelin-a2a-'))
  opened.defer(() => rmSync(home, { recursive: true }))
  const desk = new TestDesk()
  const asked = []
  {
    await using workers = await openOffice(desk, home)
    for (const state of ['sent', 'held'] as const) {
      desk.state = state
      asked.push(await ask(desk, workers.clients[0] as TestClient, state))
    }
  }
  await using workers = await openOffice(desk, home)
  for (const [at, fate] of (['refused', 'stored'] as const).entries())
    desk.fates.set(asked[at]?.letter?.id ?? '', fate)
  const statusOf = async (id = ''): Promise<Json> =>
    (await workers.clients[0]?.call('GetTask', { id }))?.result.status
  const [refused, allowed] = asked.map(({ id }) => id)
  await eventually(async () => (await statusOf(refused)).state === 'TASK_STATE_REJECTED')
  assert.equal((await statusOf(refused)).message.parts[0].text, 'why')
  await eventually(async () => (await statusOf(allowed)).state === 'TASK_STATE_WORKING')
})

test('a text file arrives in the letter, and what cannot is refused', async () => {
  const desk = new TestDesk()
  await using workers = await openOffice(desk)
  for (const { call } of workers.clients) {
    const send = (part: object) =>
      call('SendMessage', { ...message('', { parts: [part] }), ...later })
    const raw = Buffer.from('café', 'latin1').toString('base64')
    const count = desk.written.length
    assert.equal((await send({ raw })).reason, 'CONTENT_TYPE_NOT_SUPPORTED')
    for (const part of [
      { text: 'x'.repeat(200_000) },
      { raw: 'no base64!' },
      { data: null },
      { text: '\ud83d' },
    ])
      assert.match((await send(part)).message ?? '', /at most|base64|null|surrogate/)
    await send({ raw, filename: 'a.txt', mediaType: 'text/plain; charset=iso-8859-1' })
    await eventually(() => desk.written.length > count)
    const texts = desk.written.slice(count).map(({ text }) => text)
    assert.deepEqual(texts, ['[file a.txt, 4 bytes]\ncafé\n[end of file]'])
  }
})

test('a question of the assistant waits for the client', async () => {
  const desk = new TestDesk()
  await using workers = await openOffice(desk)
  const [client] = workers.clients
  const asked = client?.call('SendMessage', message('Deploy it'))
  await eventually(() => desk.written.length === 1)
  desk.answer('To which region?')
  const { id, status } = (await asked)?.result.task ?? {}
  assert.equal(status.state, 'TASK_STATE_INPUT_REQUIRED')
  assert.equal(status.message.parts[0].text, 'To which region?')
  const answered = client?.call('SendMessage', message('Europe', { taskId: id }))
  await eventually(() => desk.written.length === 2)
  desk.answer('Done.')
  assert.equal((await answered)?.result.task.artifacts[0].parts[0].text, 'Done.')
})

test('a letter that needs the consent of a person makes the task wait for it', async () => {
  meets('AUTH-INTASK-001', 'AUTH-INTASK-002', 'AUTH-INTASK-003', 'AUTH-INTASK-004')
  const desk = new TestDesk()
  desk.state = 'held'
  await using workers = await openOffice(desk)
  for (const { call } of workers.clients) {
    const { id, status } = (await call('SendMessage', message('Delete it'))).result.task
    assert.equal(status.state, 'TASK_STATE_AUTH_REQUIRED')
    assert.match(status.message.parts[0].text, /the person there has to agree/)
    // The person agrees at the agent, not through this protocol, and then the letter is answered.
    desk.answer('Deleted.')
    const stateOf = async (): Promise<Json> => (await call('GetTask', { id })).result.status.state
    await eventually(async () => (await stateOf()) === 'TASK_STATE_COMPLETED')
  }
})

test('an answer that comes after a restart still ends its task', async () => {
  const home = mkdtempSync(join(tmpdir(), 'myelin-a2a-'))
  try {
    const desk = new TestDesk()
    let id = ''
    {
      await using workers = await openOffice(desk, home)
      const sent = await workers.clients[0]?.call('SendMessage', { ...message('Think'), ...later })
      id = sent?.result.task.id
      await eventually(() => desk.written.length === 1)
    }
    desk.answer('42')
    await using workers = await openOffice(desk, home)
    const read = async () => (await workers.clients[0]?.call('GetTask', { id }))?.result
    await eventually(async () => (await read()).status.state === 'TASK_STATE_COMPLETED')
    assert.equal((await read()).artifacts[0].parts[0].text, '42')
  } finally {
    rmSync(home, { recursive: true })
  }
})
