// Responses that the servers of the SDK do not give.

import assert from 'node:assert/strict'
import type { IncomingMessage } from 'node:http'
import { Readable } from 'node:stream'
import { test } from 'node:test'
import type { Loose } from '@myelin/fixtures/shares/line-client'
import { messagesOf } from '../src/mcp/http-body.ts'
import { HttpServer } from '../src/mcp/http-server.ts'
import { type Message, metaKeys } from '../src/mcp/messages.ts'

const slow = { tags: ['slow'] }
const events = { 'content-type': 'text/event-stream; charset=utf-8' }
const rpc = (fields: object) => JSON.stringify({ jsonrpc: '2.0', id: 1, ...fields })
const data = `data: ${rpc({ result: {} })}`

function response(statusCode: number, body = '', headers = {}, isSplit = false): IncomingMessage {
  const bytes = Buffer.from(body)
  const chunks = isSplit ? Array.from(bytes, (byte) => Buffer.of(byte)) : [bytes]
  return Object.assign(Readable.from(chunks), { statusCode, headers }) as IncomingMessage
}

// HTML, §9.2.5 and §9.2.6.
for (const [what, body, count, cursor = {}] of [
  ['lines end in CR LF', 'data:{"jsonrpc":"2.0",\r\ndata:"method":"a"}\r\n\r\n', 1],
  ['lines end in CR', `${data}\r\r${data}\r\n\n`, 2],
  ['a byte order mark is skipped', `\ufeff${data}\n\n`, 1],
  ['comments and unknown fields are skipped', `:${data}\n\nx${data}\n${data}\n\n`, 1],
  ['an unfinished event does not count', `id: 1\n\nid: 2\n${data}\n`, 0, { id: '1' }],
  ['an id lasts', `id: 1\n\n${data}\n\n`, 1, { id: '1' }],
  ['an empty id takes the last one back', 'id: 1\n\nid:\n\n', 0],
  ['an id with NUL is ignored', 'id: 1\n\nid: 2\0\n\n', 0, { id: '1' }],
  ['a retry counts only with digits', 'retry: 900\nretry: soon\nretry: 1e9\n', 0, { retryMs: 900 }],
] as const)
  test(`in server-sent events, ${what}`, slow, async () => {
    for (const isSplit of [false, true]) {
      const reached = {}
      const messages = await Array.fromAsync(
        messagesOf(response(200, body, events, isSplit), reached),
      )
      assert.deepEqual([messages.length, reached], [count, cursor])
    }
  })

function sessionWith(...responses: IncomingMessage[]) {
  const asked: Loose[] = []
  let outcome = Promise.withResolvers<Loose>()
  const session = new HttpServer(
    { url: 'http://127.0.0.1', headers: {} },
    {
      receive: async (message) => outcome.resolve(message),
      end: (ended) => outcome.resolve({ ended }),
      log() {},
    },
    {
      async send(_url, { method, headers }, body) {
        asked.push({ method, headers, body: body && JSON.parse(body) })
        return responses.shift() ?? assert.fail('one request too many')
      },
    },
  )
  /** Resolves with the next message, or with the end of the session. */
  const send = async (message: Message) => {
    outcome = Promise.withResolvers()
    await session.send({ jsonrpc: '2.0', id: 1, ...message })
    return await outcome.promise
  }
  return { session, asked, send }
}

const greeted = (headers: object = { 'mcp-session-id': 's' }) =>
  response(200, rpc({ result: { protocolVersion: 'v' } }), headers)

for (const [status, message, expected] of [
  [202, '', /gave no answer; the call may have run$/],
  [307, 'private', /status 307$/],
  [400, 'bad name', /^bad name$/],
  [403, 'private', /status 403$/],
  [413, 'too long', /^too long$/],
  [429, 'private', /status 429$/],
  [504, 'private', /status 504; the call may have run$/],
] as const)
  test(`status ${status} with "${message}" gives the caller ${expected}`, slow, async () => {
    const { send } = sessionWith(
      greeted(),
      response(status, message && rpc({ id: null, error: { code: 1, message } })),
    )
    await send({ method: 'initialize' })
    const { id, error } = await send({ id: 2, method: 'ping' })
    assert.match(error.message, expected)
    assert.equal(id, 2)
  })

test('a server without session ids has none that could expire or be deleted', slow, async () => {
  const { session, asked, send } = sessionWith(greeted({}), response(404))
  await send({ method: 'initialize' })
  assert.match((await send({ method: 'ping' })).error.message, /status 404$/)
  await session.close()
  assert.deepEqual(
    asked.map(({ headers }) => headers['mcp-protocol-version']),
    [undefined, 'v'],
  )
})

test('a stream of changes that cannot be resumed ends the session', slow, async () => {
  const { asked, send } = sessionWith(
    greeted(),
    response(202),
    response(200, 'id: 4\n\n', events),
    response(405),
  )
  await send({ method: 'initialize' })
  const { ended } = await send({ id: undefined, method: 'notifications/initialized' })
  assert.deepEqual([ended.code, asked[3].headers['last-event-id']], ['SHARE_BROKEN', '4'])
})

const params = {
  name: 't',
  arguments: { a: 'x\r\ny: z' },
  _meta: { [metaKeys.version]: '2026-07-28' },
}
const page = (id: number, tools: object[] = []) =>
  response(200, rpc({ id, result: { tools, nextCursor: `${id}` } }))
const answer = (fields: object = { result: {} }) => response(200, rpc(fields))

test('the schema of a tool is sought page by page, and kept until a call fails', slow, async () => {
  const tool = { name: 't', inputSchema: { properties: { a: { 'x-mcp-header': 'a' } } } }
  const { asked, send } = sessionWith(
    page(0),
    page(1, [tool]),
    answer(),
    answer({ error: {} }),
    page(0, [{ name: 't' }]),
    answer(),
  )
  for (let count = 0; count < 3; count += 1) await send({ method: 'tools/call', params })
  const header = `=?base64?${btoa(params.arguments.a)}?=`
  assert.deepEqual(
    asked.map(({ headers, body }) => headers['mcp-param-a'] ?? body.params.cursor ?? body.method),
    ['tools/list', '0', header, header, 'tools/list', 'tools/call'],
  )
})

test('a list of tools without an end is left after 100 pages', slow, async () => {
  const { asked, send } = sessionWith(...Array.from({ length: 100 }, (_, id) => page(id)), answer())
  assert.deepEqual((await send({ method: 'tools/call', params })).result, {})
  assert.equal(asked[100].body.method, 'tools/call')
})
