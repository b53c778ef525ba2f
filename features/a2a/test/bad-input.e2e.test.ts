import assert from 'node:assert/strict'
import { connect } from 'node:net'
import { after, before, test } from 'node:test'
import type { A2aHttpServer } from '@myelin/a2a'
import { clientsOf, type Json, meets, message, openWorld } from './a2a-world.ts'

let world: A2aHttpServer
before(async () => {
  world = await openWorld()
})
after(() => world[Symbol.asyncDispose]())

const headers = { 'a2a-version': '1.0', 'content-type': 'application/json' }

async function post(
  path: string,
  body: string,
  more = {},
): Promise<{ status: number; body: Json }> {
  const url = `${world.url}${path}`
  const response = await fetch(url, { method: 'POST', body, headers: { ...headers, ...more } })
  return { status: response.status, body: await response.json() }
}

test('a malformed call gets an error of JSON-RPC, with its id if there is one', async () => {
  meets('JSONRPC-FMT-001', 'JSONRPC-ERR-001', 'CORE-ERR-001', 'CORE-ERR-002')
  const cases: readonly (readonly [string, number, unknown])[] = [
    ['', -32600, null],
    ['{', -32700, null],
    ['\\ud800', -32700, null],
    ['[]', -32600, null],
    ['null', -32600, null],
    ['{"jsonrpc":"1.0","id":3,"method":"ListTasks"}', -32600, 3],
    ['{"jsonrpc":"2.0","id":{},"method":"ListTasks"}', -32600, null],
    ['{"jsonrpc":"2.0","id":"a","method":7}', -32600, 'a'],
    ['{"jsonrpc":"2.0","id":4,"method":"message/send","params":{}}', -32601, 4],
    ['{"jsonrpc":"2.0","id":4,"method":"constructor","params":{}}', -32601, 4],
    ['{"jsonrpc":"2.0","id":5,"method":"SendMessage"}', -32602, 5],
    ['{"jsonrpc":"2.0","id":5,"method":"GetTask","params":[]}', -32602, 5],
    ['{"jsonrpc":"2.0","id":5,"method":"GetTask","params":{}}', -32602, 5],
  ]
  for (const [text, code, id] of cases) {
    const { status, body } = await post('/', text)
    assert.deepEqual([status, body.error.code, body.id], [200, code, id], text)
    assert.ok(body.error.message.length > 10)
  }
})

test('an error of A2A has its code, its status and its reason', async () => {
  meets('JSONRPC-ERR-002', 'JSONRPC-ERR-003', 'JSONRPC-SSE-002')
  meets('HTTP_JSON-ERR-001', 'HTTP_JSON-ERR-002', 'HTTP_JSON-STATUS-001')
  const info = {
    '@type': 'type.googleapis.com/google.rpc.ErrorInfo',
    reason: 'TASK_NOT_FOUND',
    domain: 'a2a-protocol.org',
  }
  const call = { jsonrpc: '2.0', id: 1, method: 'GetTask', params: { id: 'x' } }
  const { error } = (await post('/', JSON.stringify(call))).body
  assert.deepEqual([error.code, error.data], [-32001, [info]])
  const { status, body } = await post('/tasks/x:cancel', '{}')
  const { message: _says, ...rest } = body.error
  assert.deepEqual([status, rest], [404, { code: 404, status: 'NOT_FOUND', details: [info] }])
  const terminal = await post('/message:send', JSON.stringify(message('reject')))
  const again = await post(`/tasks/${terminal.body.task.id}:cancel`, '{}')
  assert.equal(again.status, 400)
})

test('a message without a part that the agent can read is refused', async () => {
  meets('CORE-SEND-003')
  const sent = (parts: Json, more = {}) => ({ message: { ...message('').message, parts, ...more } })
  const cases: readonly (readonly [Json, string])[] = [
    [{}, 'INVALID_PARAMS'],
    [{ message: 'hello' }, 'INVALID_PARAMS'],
    [sent([]), 'INVALID_PARAMS'],
    [sent([null]), 'INVALID_PARAMS'],
    [sent('hello'), 'INVALID_PARAMS'],
    [sent([{}]), 'INVALID_PARAMS'],
    [sent([{ text: 'a', url: 'b' }]), 'INVALID_PARAMS'],
    [sent([{ text: 7 }]), 'INVALID_PARAMS'],
    [sent([{ text: 'a' }], { role: 'ROLE_KING' }), 'INVALID_PARAMS'],
    [sent([{ text: 'a' }], { messageId: '' }), 'INVALID_PARAMS'],
    [sent([{ text: 'a' }], { messageId: {} }), 'INVALID_PARAMS'],
    [sent([{ text: 'a' }], { contextId: 'x'.repeat(257) }), 'INVALID_PARAMS'],
    [sent([{ raw: 'AA==', mediaType: 'image/png' }]), 'CONTENT_TYPE_NOT_SUPPORTED'],
  ]
  for (const { call } of clientsOf(world.url))
    for (const [params, reason] of cases)
      assert.equal((await call('SendMessage', params)).reason, reason, JSON.stringify(params))
})

test('a part with a number that a double would change is refused', async () => {
  const send = (data: string) =>
    post(
      '/message:send',
      JSON.stringify(message('reject')).replace(/"parts":\[/, `$&{"data":${data}},`),
    )
  for (const number of ['12345678901234567890', '9007199254740993', '1e999', '-1E-999'])
    for (const data of [number, `{"n":[1, ${number}]}`]) {
      const { status, body } = await send(data)
      assert.equal(status, 400)
      assert.ok(body.error.message.includes(`${number} cannot be kept`), body.error.message)
    }
  const kept = '[9007199254740991,0.10000000000000001,1e308,":12345678901234567890"]'
  assert.equal((await send(kept)).status, 200)
})

test('URLs, methods and types are those of the specification', async () => {
  meets('HTTP_JSON-URL-001', 'HTTP_JSON-URL-002', 'HTTP_JSON-QP-001', 'HTTP_JSON-SVC-001')
  meets('JSONRPC-FMT-002', 'JSONRPC-SVC-001')
  const [rpc, http] = clientsOf(world.url)
  assert.equal((await post('/tasks', '{}')).status, 405)
  assert.equal((await post('/message/send', '{}')).status, 404)
  assert.equal((await http?.call('ListTasks', { pageSize: 1 }))?.result.pageSize, 1)
  const other = await post('/message:send', 'hello', { 'content-type': 'text/plain' })
  const { code, details } = other.body.error
  assert.deepEqual([code, details[0].reason], [415, 'CONTENT_TYPE_NOT_SUPPORTED'])
  const typeOf = async (client: typeof http, accept: string) =>
    (await client?.call('ListTasks', {}, { accept }))?.response.headers.get('content-type')
  assert.equal(await typeOf(rpc, '*/*'), 'application/json')
  assert.equal(await typeOf(http, '*/*'), 'application/json')
  assert.equal(await typeOf(http, 'application/a2a+json'), 'application/a2a+json')
})

test('a request that is too long or never ends does not stop the server', async () => {
  const long = await post('/', `{"x":"${'x'.repeat(5_000_000)}"}`).catch(() => undefined)
  // The server may close the connection before the client has written everything.
  if (long !== undefined) assert.match(long.body.error.message, /at most \d+ bytes/)
  const { port, hostname } = new URL(world.url)
  const socket = connect(Number(port), hostname)
  socket.on('error', () => {})
  socket.write('POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n\r\n{')
  const [client] = clientsOf(world.url)
  assert.ok((await client?.call('SendMessage', message('work')))?.result.task)
  socket.destroy()
})
